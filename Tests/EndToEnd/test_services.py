"""The services that every node offers: health and reflection."""

import contextlib

import grpc
import pytest
from google.protobuf import descriptor_pb2, descriptor_pool

from Harness.cluster import Cluster, until
from Harness.stubs import broker, coordinator, groups, metadata
from Interop import protos

SERVICES = {
    "coordinator": "newswire.v1.Coordinator",
    "broker": "newswire.v1.Broker",
    "group-coordinator": "newswire.v1.GroupCoordinator",
}
SERVING = protos.health.HealthCheckResponse.SERVING


def health(cluster, role):
    return protos.health_grpc.HealthStub(cluster.channel(role))


def ask(service=""):
    return protos.health.HealthCheckRequest(service=service)


@pytest.mark.parametrize("role", SERVICES)
def test_each_service_is_healthy_by_its_name(cluster, role):
    for service in ("", SERVICES[role], "newswire.v1.Metadata"):
        assert health(cluster, role).Check(ask(service), timeout=10).status == SERVING
        watch = health(cluster, role).Watch(ask(service), timeout=10)
        assert next(watch).status == SERVING
        watch.cancel()


def test_watches_with_huge_requests_cannot_fill_a_nodes_memory(tmp_path):
    with Cluster(tmp_path, "--brokers", "1", environment={"NEWSWIRE_LIMITS_RECEIVED_BYTES": "16MiB"}) as small:
        watches = []
        with pytest.raises(grpc.RpcError) as caught:
            for _ in range(8):
                watches.append(health(small, "broker").Watch(ask("a" * 4_000_000), timeout=60))
                next(watches[-1])
        assert caught.value.code() == grpc.StatusCode.RESOURCE_EXHAUSTED and len(watches) > 1
        for watch in watches:
            watch.cancel()

        def is_admitted():
            with contextlib.suppress(grpc.RpcError):
                return next(health(small, "broker").Watch(ask("a" * 4_000_000), timeout=10))

        until("room", is_admitted)


@pytest.mark.parametrize("role", SERVICES)
def test_the_health_of_what_is_not_here_is_not_known(cluster, role):
    with pytest.raises(grpc.RpcError) as caught:
        health(cluster, role).Check(ask("no.such.Service"), timeout=10)
    assert caught.value.code() == grpc.StatusCode.NOT_FOUND
    watch = health(cluster, role).Watch(ask("no.such.Service"), timeout=10)
    assert next(watch).status == protos.health.HealthCheckResponse.SERVICE_UNKNOWN
    watch.cancel()


@pytest.mark.parametrize("version", ["v1", "v1alpha"])
@pytest.mark.parametrize("role", SERVICES)
def test_a_tool_learns_all_calls_from_reflection_alone(cluster, role, version):
    pb2, pb2_grpc = protos.reflection(version)
    question = pb2.ServerReflectionRequest
    stub = pb2_grpc.ServerReflectionStub(cluster.channel(role))
    asked = [question(list_services=""), question(file_containing_symbol=SERVICES[role])]
    listed, found = stub.ServerReflectionInfo(iter(asked), timeout=10)
    names = {service.name for service in listed.list_services_response.service}
    assert {SERVICES[role], "newswire.v1.Metadata", "grpc.health.v1.Health"} <= names

    files, missing = {}, [descriptor_pb2.FileDescriptorProto.FromString(f) for f in files_of(found)]
    while missing:
        file = missing.pop()
        files[file.name] = file
        wanted = [name for name in file.dependency if name not in files]
        for answer in stub.ServerReflectionInfo(iter([question(file_by_filename=n) for n in wanted]), timeout=10):
            missing += [descriptor_pb2.FileDescriptorProto.FromString(f) for f in files_of(answer)]
    pool = descriptor_pool.DescriptorPool()
    add(pool, files)
    told = pool.FindServiceByName(SERVICES[role])
    generated = {"coordinator": coordinator, "broker": broker, "group-coordinator": groups}[role]
    known = generated.DESCRIPTOR.services_by_name[SERVICES[role].rsplit(".", 1)[-1]]
    assert [m.name for m in told.methods] == [m.name for m in known.methods]
    for mine, theirs in zip(known.methods, told.methods, strict=True):
        assert [f.name for f in mine.input_type.fields] == [f.name for f in theirs.input_type.fields]


def files_of(answer):
    return answer.file_descriptor_response.file_descriptor_proto


def add(pool, files):
    """Adds the files to the pool in the order of their dependencies."""
    done = set()

    def visit(name):
        if name in done:
            return
        done.add(name)
        for dependency in files[name].dependency:
            visit(dependency)
        pool.Add(files[name])

    for name in sorted(files):
        visit(name)


@pytest.mark.parametrize("role", SERVICES)
def test_every_call_that_the_protos_promise_is_answered(cluster, role):
    """An empty request gets an answer or a specific refusal, never UNIMPLEMENTED because a handler is missing."""
    generated = {"coordinator": coordinator, "broker": broker, "group-coordinator": groups}[role]
    services = [*generated.DESCRIPTOR.services_by_name.values(), *metadata.DESCRIPTOR.services_by_name.values()]
    for service in services:
        for method in service.methods:
            try:
                call(cluster.channel(role), service.full_name, method)
            except grpc.RpcError as error:
                assert "there is no method" not in error.details(), method.full_name
                assert error.code() not in (grpc.StatusCode.INTERNAL, grpc.StatusCode.UNKNOWN), method.full_name


def test_a_call_to_the_port_of_another_service_is_told_what_is_served_there(cluster):
    with pytest.raises(grpc.RpcError) as refused:
        call(cluster.channel("coordinator"), SERVICES["broker"], broker.DESCRIPTOR.services_by_name["Broker"].methods[0])
    assert refused.value.code() == grpc.StatusCode.UNIMPLEMENTED
    assert SERVICES["coordinator"] in refused.value.details() and "internal" not in refused.value.details()


def call(channel, service, method):
    path = f"/{service}/{method.name}"
    if method.client_streaming:
        return list(channel.stream_stream(path)(iter([b""]), timeout=2))
    if method.server_streaming:
        stream = channel.unary_stream(path)(b"", timeout=2)
        first = next(stream)
        stream.cancel()
        return first
    return channel.unary_unary(path)(b"", timeout=2)


@pytest.mark.parametrize(
    ("role", "service"),
    [
        ("coordinator", "newswire.v1.Broker"),
        ("broker", "newswire.v1.GroupCoordinator"),
        ("broker", "newswire.v1.Coordinator"),
    ],
)
def test_a_call_at_the_wrong_service_is_unimplemented(cluster, role, service):
    with pytest.raises(grpc.RpcError) as caught:
        cluster.channel(role).unary_unary(f"/{service}/Anything")(b"", timeout=5)
    assert caught.value.code() == grpc.StatusCode.UNIMPLEMENTED


def test_reflection_keeps_no_large_requests(cluster):
    """They would wait in no budget, sixteen for each call, while their caller reads no answers."""
    pb2, pb2_grpc = protos.reflection("v1")
    stub = pb2_grpc.ServerReflectionStub(cluster.channel("broker"))
    with pytest.raises(grpc.RpcError) as refused:
        next(stub.ServerReflectionInfo(iter([pb2.ServerReflectionRequest(host="h" * 2000)]), timeout=10))
    assert refused.value.code() == grpc.StatusCode.RESOURCE_EXHAUSTED
    assert "this method takes at most 1024" in refused.value.details()
