"""The SQL reference, from the catalog of the database at DATABASE_URL."""

from __future__ import annotations

import json
import os
import re
import subprocess
from collections.abc import Iterator
from typing import Any

from pages import ROOT, call, code, paragraph, table

_FUNCTIONS = """
    select p.proname as name, pg_get_function_arguments(p.oid) as arguments,
           pg_get_function_result(p.oid) as result, obj_description(p.oid, 'pg_proc') as comment
    from pg_proc p where p.pronamespace = 'devart'::regnamespace
"""
_TABLES = """
    select c.relname as name, c.relkind = 'v' as is_view,
           obj_description(c.oid, 'pg_class') as comment,
           (select json_agg(json_build_array(a.attname, format_type(a.atttypid, a.atttypmod),
                                             col_description(c.oid, a.attnum)) order by a.attnum)
            from pg_attribute a
            where a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped) as columns
    from pg_class c
    where c.relnamespace = 'devart'::regnamespace and c.relkind in ('r', 'p', 'v')
      and not c.relispartition
"""
_ENUMS = """
    select t.typname as name, json_agg(e.enumlabel order by e.enumsortorder) as labels
    from pg_type t join pg_enum e on e.enumtypid = t.oid
    where t.typnamespace = 'devart'::regnamespace group by t.typname
"""
_DOMAINS = """
    select format_type(t.oid, null) as name, format_type(t.typbasetype, t.typtypmod) as base
    from pg_type t where t.typtype = 'd'
"""


def query(sql: str) -> list[dict[str, Any]]:
    """Return the rows of a query."""
    # The search path decides which type names are qualified.
    command = ["psql", "-XAtq", "-d", os.environ["DATABASE_URL"], "-c", "set search_path = public"]
    command += ["-c", f"select coalesce(json_agg(q), '[]') from ({sql}) q"]
    rows: list[dict[str, Any]] = json.loads(subprocess.check_output(command))
    return rows


def _short(text: str) -> str:
    """Remove the casts of default values, and shorten type names."""
    text = re.sub(
        r"::[\w. ]+(?:\[\])?", "", text.replace("timestamp with time zone", "timestamptz")
    )
    return text.replace(" DEFAULT ", " = ").replace("NULL", "null")


def _list(text: str) -> list[str]:
    """Split at the commas that are outside parentheses and quotes."""
    return [it.strip() for it in re.findall(r"(?:'[^']*'|\([^)]*\)|[^,])+", _short(text))]


def _signature(function: dict[str, Any]) -> str:
    result = _short(function["result"]).replace("SETOF ", "setof ")
    if result.startswith("TABLE("):
        result = call("table", _list(result[len("TABLE(") : -1]))
    head = call(f"devart.{function['name']}", _list(function["arguments"]))
    return code("sql", f"{head}\nreturns {result}")


def function_blocks() -> Iterator[str]:
    """Describe every function, in the order in which the files of comments run."""
    left = sorted(query(_FUNCTIONS), key=lambda row: (row["name"], row["arguments"]))
    folder = ROOT / "sql/idempotent"
    order = (folder / "order.txt").read_text(encoding="utf-8")
    for file in " ".join(re.findall(r"^comments:(.*)", order, re.MULTILINE)).split():
        text = (folder / f"comments/{file}.sql").read_text(encoding="utf-8")
        names = dict.fromkeys(re.findall(r"comment on function devart\.(\w+)", text))
        if names:
            yield "## " + text.partition("\n")[0].partition(": ")[2].rstrip(".")
        for name in names:
            yield f"### {name}"
            for function in (row for row in left if row["name"] == name):
                yield from (paragraph(function["comment"] or ""), _signature(function))
        left = [row for row in left if row["name"] not in names]
    if left:
        missing = [row["name"] for row in left]
        raise SystemExit(f"Describe these functions in sql/idempotent/comments: {missing}")


def table_blocks() -> Iterator[str]:
    """Describe every table, view and enum. Domains are shown as their base types."""
    bases = {row["name"]: row["base"] for row in query(_DOMAINS)}
    relations = sorted(query(_TABLES), key=lambda row: row["name"])
    for title, is_view in (("Tables", False), ("Views", True)):
        yield f"## {title}"
        for relation in (row for row in relations if row["is_view"] == is_view):
            yield f"### {relation['name']}"
            yield paragraph(relation["comment"] or "")
            yield table(
                ["column", "type", "notes"],
                (
                    [f"`{name}`", _short(bases.get(kind, kind)), comment or ""]
                    for name, kind, comment in relation["columns"]
                ),
            )
    yield "## Enums"
    enums = sorted(query(_ENUMS), key=lambda row: row["name"])
    yield table(
        ["type", "values"],
        ([f"`devart.{it['name']}`", ", ".join(f"`{x}`" for x in it["labels"])] for it in enums),
    )
