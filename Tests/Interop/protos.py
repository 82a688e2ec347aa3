"""Python modules for gRPC's own protos, generated from Debian's copies of them."""

import importlib
from pathlib import Path

import grpc

from Harness import stubs

INCLUDE = Path("/usr/share/grpc-proto")
if not INCLUDE.exists():
    INCLUDE = Path("/usr/share/gocode/src/google.golang.org/grpc/debian/missing-sources/grpc/grpc-proto/master")
FILES = [
    "grpc/testing/empty.proto",
    "grpc/testing/messages.proto",
    "grpc/testing/test.proto",
    "grpc/health/v1/health.proto",
    "grpc/reflection/v1/reflection.proto",
    "grpc/reflection/v1alpha/reflection.proto",
]

stubs.generate([INCLUDE / file for file in FILES], [INCLUDE])
# The generated modules extend a package that is already installed.
grpc.__path__.append(str(stubs.OUT / "grpc"))

empty = importlib.import_module("grpc.testing.empty_pb2")
messages = importlib.import_module("grpc.testing.messages_pb2")
test_grpc = importlib.import_module("grpc.testing.test_pb2_grpc")
health = importlib.import_module("grpc.health.v1.health_pb2")
health_grpc = importlib.import_module("grpc.health.v1.health_pb2_grpc")


def reflection(version):
    """The modules of one version of the reflection service."""
    name = f"grpc.reflection.{version}.reflection_pb2"
    return importlib.import_module(name), importlib.import_module(name + "_grpc")
