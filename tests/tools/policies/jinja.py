"""Prints generated expressions with their values in Jinja, as JSON: jinja.py SEED COUNT.

The environment has StrictUndefined, and the differences that docs/reference/policies.md lists.
"""

import json
import random
import re
import sys
import warnings
from collections.abc import Callable, Iterator
from decimal import ROUND_HALF_UP, Decimal
from functools import partial, wraps
from typing import Any

from jinja2 import Environment, StrictUndefined, Undefined, nodes
from jinja2.visitor import NodeTransformer

ROWS = [{"id": "a", "n": 7}, {"id": "B", "n": 7}, {"id": "a", "n": 2.5}, {"id": "b", "n": 0}]
FACTS = {"n": 7, "s": " Ab", "null": None, "empty": [], "rows": ROWS, "row": ROWS[0]}

# A capital letter after $ stands for an expression of that type. $X is any type.
LEAVES = {
    "B": "true; false",
    "N": "0; 1; 2; -1; 2.5; n; row.n",
    "T": "''; 'a'; 'B'; '7'; '2.50'; s; row['id']",
    "L": "empty; [7, 2, '7']; [2.5, 0, 7]; ['b', 'B', 'a']; [2, none]; [[2], [7]]",
    "R": "rows; rows; empty; [row, {}]",
    "M": "null; row.typo; typo; empty | last; empty | first; empty | max; empty[0]; row",
}
FORMS = {
    "B": """not $X; $B and $B; $X or $X; $X == $X; $X != $X; $N != $T; $N < $N; $T >= $T;
        $N < $N <= $N; $X in $L; $X not in $L; $T not in $T; $T in row; not $N > $N or $B and $B;
        $? is defined; $? is undefined; $? is none; $X is string; $X is number; $X is mapping;
        $X is sequence; $X is boolean; $X is true; $X is not false; $X is integer; $X is float;
        $N is odd; $N is not even; $N is divisibleby($N); $T is lower; $T is upper; $X is ne($X)""",
    "N": """$N + $N; $N - $N * $N; $N / 2; $N // $N; $N % $N; -$N; $N ** 2 + 1; $L | length;
        $T | count; $L | sum; $R | sum(attribute='n'); $L | sum(start=$N); $N | abs; $N | int;
        $T | int; $T | float; $T | int(base=16); $N | round; $N | round($N, 'floor');
        $N | round(0, $T); $L | min; $L | max; $? | default($N); $N if $X else $N; $N if $B;
        ($R | last).n; -$N | abs; $N + $N | abs""",
    "T": """$T ~ $T; $T + $T; $T | lower; $T | upper; $T | trim; $T | trim('a'); $X | string;
        $T | replace('a', 'b'); $T | replace('a', 'b', 0); $L | join('-'); $L | join(d='-');
        $R | join('-', attribute='id'); $L | first; $L | last; $L[-1]; $L[0]; $T[$N:];
        $? | default($T, true); ($R | max(attribute='n')).id; $L | min(case_sensitive=false)""",
    "L": """[$X, $X]; $L + $L; $L[:$N]; $L | list; $L | reverse; $L | sort; $L | sort($B);
        $L | sort(case_sensitive=$B); $L | unique; $L | unique(case_sensitive=$B); $L | select;
        $L | reject('eq', $X); $L | select('gt', $N); $L | reject('in', $L); $L | map('upper');
        $L | batch($N); $L | batch(2, 0); $L | sum(start=[]); $X | items; $R | map(attribute='id');
        $R | map(attribute='n', default=2)""",
    "R": """$R | selectattr('n'); $R | rejectattr('n', 'lt', $N); rows | selectattr('n', 'eq', $X);
        $R | selectattr('id', 'ne', $T); $R | selectattr('typo', 'eq', $T);
        $R | selectattr('n', 'defined'); $R | unique(attribute='id');
        $R | sort(attribute='n', reverse=$B)""",
}


def generate(kind: str, depth: int) -> str:
    """Return an expression that usually has this type. The type ? may be missing."""
    if kind == "?":
        kind, depth = random.choice("MMNT"), 0
    elif kind == "X" or random.random() < 0.15:
        kind = random.choice("BNTLRMM")
    forms = FORMS if depth > 0 and kind in FORMS else LEAVES
    form = random.choice(forms[kind].split(";")).strip()
    return re.sub(r"\$(.)", lambda it: f"({generate(it[1], random.randrange(depth))})", form)


def plain(value: Any) -> Any:
    """Convert to JSON's types: one for lists, and one for numbers."""
    if isinstance(value, Iterator | tuple | list):
        return [plain(it) for it in value]
    return int(value) if isinstance(value, float) and value.is_integer() else value


def is_number(value: Any) -> bool:
    """Tell numbers from booleans and other values."""
    return type(value) in (int, float)


def is_missing(value: Any) -> bool:
    """Treat null and undefined alike."""
    return value is None or isinstance(value, Undefined)


def text(value: Any) -> str:
    """Write any other value than text as JSON."""
    return value if isinstance(value, str) else json.dumps(value, separators=(",", ":"))


def equals(one: Any, other: Any) -> bool:
    """Compare, with a number equal to its text."""
    if isinstance(one, list) and isinstance(other, list):
        return len(one) == len(other) and all(map(equals, one, other, strict=True))
    for number, spelled in (one, other), (other, one):
        if is_number(number) and re.fullmatch(r"-?\d+(\.\d+)?", str(spelled)):
            return bool(number == float(spelled))
    return bool(one == other)


def is_in(part: Any, whole: Any) -> bool:
    """Search by that equality."""
    return any(equals(part, it) for it in whole) if isinstance(whole, list) else part in whole


def environment() -> Environment:
    """Jinja with the listed differences."""
    env = Environment(undefined=StrictUndefined, optimized=False)
    stock = Environment()
    jinja: dict[str, Callable[..., Any]] = dict(env.filters)

    def of_text(name: str) -> Callable[..., Any]:
        return lambda value, *rest: stock.call_filter(name, text(value), rest)

    def join(values: Any, d: str = "", attribute: str | None = None) -> str:
        return d.join(text(it[attribute] if attribute else it) for it in values)

    def identity(value: Any) -> str:
        if isinstance(value, list):
            return repr([identity(it) for it in value])
        return repr(text(value) if is_number(value) else value)

    def unique(values: Any, case_sensitive: bool = True, attribute: str | None = None) -> Any:
        keys = [identity(it[attribute] if attribute else it) for it in values]
        pairs = jinja["unique"](env, zip(keys, values, strict=True), case_sensitive, 0)
        return [value for _, value in pairs]

    def rounded(value: Any, precision: int = 0, method: str = "common") -> Any:
        value = float(value) if isinstance(value, str) else value
        if method == "common":
            return float(Decimal(value).quantize(Decimal(10) ** -precision, ROUND_HALF_UP))
        return jinja["round"](value, precision, method)

    filters: dict[str, Any] = env.filters
    for name in "sort", "min", "max":
        filters[name] = wraps(jinja[name])(partial(jinja[name], case_sensitive=True))
    for name in "lower", "upper", "trim", "replace", "string":
        filters[name] = of_text(name)
    filters.update(
        plain=plain,
        join=join,
        unique=unique,
        round=rounded,
        abs=lambda it: abs(float(it) if isinstance(it, str) else it),
    )
    tests: dict[str, Any] = env.tests
    tests.update(
        {"in": is_in, "notin": lambda part, whole: not is_in(part, whole)},
        eq=equals,
        ne=lambda one, other: not equals(one, other),
        none=is_missing,
        undefined=is_missing,
        defined=lambda it: not is_missing(it),
        defaulted=lambda it, boolean=False: is_missing(it) or (boolean and not it),
        number=is_number,
        sequence=lambda it: isinstance(it, list),
        lower=lambda it: it == it.lower(),
        upper=lambda it: it == it.upper(),
    )
    return env


class Operators(NodeTransformer):
    """Applies the differences that an environment cannot express."""

    def generic_visit(self, node: nodes.Node, *args: Any, **kwargs: Any) -> nodes.Node:
        """Rewrite a node after its children."""
        node = super().generic_visit(node, *args, **kwargs)
        if isinstance(node, nodes.Compare) and node.ops[0].op in ("eq", "ne", "in", "notin"):
            return nodes.Test(node.expr, node.ops[0].op, [node.ops[0].expr], [], None, None)
        if isinstance(node, nodes.Filter) and node.name == "default":
            applies = nodes.Test(node.node, "defaulted", node.args[1:], [], None, None)
            return nodes.CondExpr(applies, node.args[0], node.node)
        if isinstance(node, nodes.Concat):
            node.nodes = [nodes.Filter(it, "string", [], [], None, None) for it in node.nodes]
        if isinstance(node, nodes.Filter | nodes.BinExpr):
            return nodes.Filter(node, "plain", [], [], None, None)
        return node


def evaluate(env: Environment, expression: str) -> dict[str, Any]:
    """Return the expression with its value or its error."""
    tree = Operators().visit(env.parse("{{ (" + expression + ") | tojson }}"))
    try:
        value = json.loads(env.from_string(tree.set_environment(env)).render(FACTS))
    except Exception as error:
        return {"expression": expression, "error": repr(error)}
    return {"expression": expression, "value": value}


def main() -> None:
    """Print the facts and the cases."""
    warnings.simplefilter("ignore", SyntaxWarning)
    random.seed(sys.argv[1])
    env = environment()
    expressions = {generate(random.choice("BBNTLR"), 3) for _ in range(int(sys.argv[2]))}
    cases = [evaluate(env, it) for it in sorted(expressions)]
    json.dump({"facts": FACTS, "cases": cases}, sys.stdout)


if __name__ == "__main__":
    main()
