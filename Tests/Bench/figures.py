"""The table of results, compared with the machine's limits and the promised bounds."""

import json

HOLDS = {"<=": lambda a, b: a <= b, "<": lambda a, b: a < b, ">": lambda a, b: a > b, ">=": lambda a, b: a >= b}
# Smaller ratios between two runs are noise.
NOISE = 1.1


def number(value):
    if value is None:
        return ""
    if value >= 1000:
        return f"{value:,.0f}".replace(",", " ")
    return f"{value:.3g}" if value < 100 else f"{value:.0f}"


def bound_text(bound):
    return f"{bound[0]} {number(bound[1])}" if bound else ""


def keys_to_compare(old, row):
    """A ratio to the machine's limit is more reliable than the value, which varies with the machine's speed. But one to
    another figure of Newswire's stays the same if both get worse."""
    if old["ratio"] is None or row["ratio"] is None:
        return ["value"]
    return ["value", "ratio"] if row["limit_is_own"] else ["ratio"]


class Figures:
    """The rows of the table, in the order of measurement."""

    def __init__(self, say):
        self.say = say
        self.rows = []

    def add(self, name, value, unit, bound=None, limit=None, ratio_bound=None, ratio=None, limit_is_own=False):
        """Adds a row. `bound` is a pair such as ("<=", 1.4); `ratio_bound` is the same for the ratio to `limit`, the
        machine's own value or, with `limit_is_own`, that of Newswire in an easier case.

        Where there were several rounds, `ratio` is their median.
        """
        if limit and ratio is None:
            ratio = value / limit
        verdicts = []
        if bound:
            verdicts.append(HOLDS[bound[0]](value, bound[1]))
        if ratio_bound and ratio is not None:
            verdicts.append(HOLDS[ratio_bound[0]](ratio, ratio_bound[1]))
        row = dict(figure=name, value=value, unit=unit, bound=bound, limit=limit, ratio=ratio, ratio_bound=ratio_bound,
                   limit_is_own=limit_is_own, holds=all(verdicts) if verdicts else None)
        self.rows.append(row)
        self.say("    " + "  ".join(cell for cell in self.cells(row) if cell))

    def failed(self, name):
        """Adds a row for a part that could not be measured."""
        self.rows.append(dict(figure=f"{name} (failed)", value=None, unit="", bound=None, limit=None, ratio=None,
                              ratio_bound=None, limit_is_own=False, holds=False))

    def cells(self, row):
        verdict = {None: "", True: "holds", False: "MISSED"}[row["holds"]]
        return (row["figure"], number(row["value"]), row["unit"], bound_text(row["bound"]), number(row["limit"]),
                number(row["ratio"]), bound_text(row["ratio_bound"]), verdict)

    def text(self):
        lines = [("FIGURE", "MEASURED", "UNIT", "BOUND", "LIMIT", "RATIO", "BOUND", "")]
        lines += [self.cells(row) for row in self.rows]
        widths = [max(len(line[column]) for line in lines) for column in range(len(lines[0]))]
        right = (1, 4, 5)
        text = ""
        for line in lines:
            cells = (cell.rjust(width) if column in right else cell.ljust(width)
                     for column, (cell, width) in enumerate(zip(line, widths)))
            text += "  ".join(cells).rstrip() + "\n"
        return text

    def json(self, **more):
        return json.dumps({**more, "figures": self.rows}, indent=2) + "\n"

    def compared(self, before):
        """Compares the figures with those of an earlier run, given as its JSON."""
        then = {row["figure"]: row for row in before["figures"]}
        better, worse = [], []
        measured = {row["figure"]: row for row in self.rows if row["value"] is not None}
        for name, row in measured.items():
            old = then.get(name)
            if not old or old["value"] is None:
                continue
            is_better_if_more = row["unit"].endswith("/s") or (row["bound"] or row["ratio_bound"] or "<")[0][0] == ">"
            for key in keys_to_compare(old, row):
                if max(old[key], row[key]) <= NOISE * min(old[key], row[key]):
                    continue
                words = f"{name} ({'ratio' if key == 'ratio' else row['unit']}): {number(old[key])} -> {number(row[key])}"
                words += f", {row[key] / old[key]:.2f} times" if old[key] else ""
                (better if (row[key] > old[key]) == is_better_if_more else worse).append(words)
        lines = [f"better: {words}" for words in better] + [f"WORSE:  {words}" for words in worse]
        missing = [f"not measured this time: {name}" for name, old in then.items()
                   if old["value"] is not None and name not in measured]
        return "\n".join((lines or ["nothing has changed by more than a tenth"]) + missing) + "\n"

    @property
    def is_met(self):
        return all(row["holds"] is not False for row in self.rows)
