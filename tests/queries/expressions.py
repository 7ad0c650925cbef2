"""Templates of random expressions over the columns in scope."""

import random
from abc import ABC, abstractmethod
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import TypeVar

from clashing import LIMIT, START_US, STEP_US
from template import distinct, either

Item = TypeVar("Item")

# A name always has the same kind, so an expression has valid types whether it binds to a column or to an alias.
NAMES = {"integer": ["t", "T", "b", "B", "v", "V", "n", "k", "sc_offset"], "time": ["sc_time", "w"], "text": ["s", "u"]}
KINDS = {name: kind for kind, names in NAMES.items() for name in names} | {
    "litelink_offset": "integer",
    "streamcast_ts": "microseconds",
    "us": "microseconds",
    "data": "struct",
    "l": "list",
    "j": "json",
    "m": "map",
}
COMPARISONS = ["<", "<=", ">", ">=", "<>"]


@dataclass(frozen=True)
class Column:
    name: str
    hidden: bool = False  # omitted from a final *
    unique: bool = False
    generated: dict[str, str] = field(default_factory=dict)  # by path, as in Operand


@dataclass(frozen=True)
class Source:
    alias: str
    columns: list[Column]


@dataclass
class Scope:
    sources: list[Source]
    outer: "Scope | None" = None
    merged: list[str] = field(default_factory=list)  # by USING or NATURAL

    def columns(self) -> list[tuple[Source, Column]]:
        return [(source, column) for source in self.sources for column in source.columns]

    def count(self, name: str) -> int:
        return sum(column.name == name for _, column in self.columns()) - (name in self.merged)

    def names_table(self, name: str) -> bool:
        return any(source.alias.lower() == name.lower() for source in self.sources)

    def allows(self, alias: str) -> bool:
        """Whether a use of the alias is neither ambiguous nor a table's whole row."""
        return self.count(alias) == 1 or not (self.count(alias) or self.names_table(alias))

    def all_sources(self) -> list[Source]:
        return self.sources + (self.outer.all_sources() if self.outer else [])

    def binds(self, name: str, source: Source) -> bool:
        """Whether the unqualified name is that source's column."""
        if any(source is own for own in self.sources):
            return self.count(name) == 1
        shadowed = self.count(name) or self.names_table(name)
        return not shadowed and self.outer is not None and self.outer.binds(name, source)


class Expressions(ABC):
    def __init__(self, rng: random.Random, clashes: set[str], keys: set[str]) -> None:
        self.rng, self.clashes = rng, clashes
        # Aliases come in pairs such as t and T only where the keys do.
        self.names = {kind: [n for n in names if n in keys or n.lower() not in "tbv"] for kind, names in NAMES.items()}

    @abstractmethod
    def subquery(self, outer: Scope, form: str) -> str:
        """A correlated subquery that gives one value (the form 'scalar') or a column of integers ('column')."""

    def chance(self, probability: float) -> bool:
        return self.rng.random() < probability

    def one(self, *choices: Item) -> Item:
        return self.rng.choice(choices)

    def weight(self, name: str) -> int:
        return 4 if name in self.clashes else 2 if name.startswith("sc_") else 1

    def name(self, name: str) -> str:
        return either(f'"{name}"' if self.chance(0.3) else name, distinct(name, self.clashes))

    def pick(self, sources: list[Source], *kinds: str) -> tuple[Source, Column] | None:
        found = [(source, column) for source in sources for column in source.columns if KINDS[column.name] in kinds]
        return self.rng.choices(found, [self.weight(column.name) for _, column in found])[0] if found else None

    def spell(self, scope: Scope, source: Source, column: Column, generated: bool = True) -> str:
        table = f"{self.name(source.alias)}."
        bare = scope.binds(column.name, source) and self.chance(0.6)
        if generated and column.name in column.generated and self.chance(0.1):
            # No alias captures a generated name, so the reference qualifies the column.
            bare &= column.name not in scope.merged
            return either(("" if bare else table) + column.generated[column.name], table + self.name(column.name))
        return ("" if bare else table) + self.name(column.name)

    def column(self, scope: Scope, kind: str, sources: list[Source] | None = None) -> str | None:
        found = self.pick(sources or scope.sources, kind)
        return found and self.spell(scope, *found)

    def member(self, scope: Scope, source: Source, column: Column) -> str:
        """An integer inside a nested column. The keys of JSON and maps are data, so both renderings keep them."""
        base, kind = self.spell(scope, source, column), KINDS[column.name]
        key = self.rng.choice({"list": "vV", "json": "tTbB"}.get(kind, "tT"))
        if kind == "json":
            path = self.one(f".{key}", f'."{key}"', f"['{key}']", f"->>'{key}'", f"->>'$.{key}'")
            return f"({base}{path})::BIGINT"
        if kind == "map":
            return base + self.one(f"['{key}']", f"['{key}']", f".{key}")
        word, text = self.name(key), either(f"'{key}'", f"'{distinct(key, self.clashes)}'")
        if (generated := column.generated.get(f"{column.name}.{key}")) and self.chance(0.1):
            word, text = either(generated, word), either(f"'{generated}'", text)
        if kind == "list" and self.chance(0.2):
            return f"list_max(list_transform({base}, lambda e: e.{word}))"
        base += self.one("[1]", "[-1]") if kind == "list" else ""
        return self.one(f"{base}.{word}", f"{base}.{word}", f"{base}[{text}]", f"struct_extract({base}, {text})")

    def instant(self) -> str:
        """Without an offset, it depends on the time zone."""
        seconds = (START_US + self.rng.randrange(LIMIT) * STEP_US) // 1_000_000
        return f"'{datetime.fromtimestamp(seconds, UTC):%Y-%m-%d %H:%M:%S}{self.one('', '+00')}'"

    def time(self, scope: Scope, sources: list[Source] | None = None) -> str:
        column = self.column(scope, "time", sources)
        if not column:
            return f"to_timestamp({START_US // 1_000_000} + 3600 * {self.integer(scope, sources)})"
        rounded = f"date_trunc('{self.one('hour', 'day')}', {column})"
        return self.one(column, column, rounded, f"({column} + INTERVAL {self.one('2 HOUR', '1 DAY')})")

    def integer(self, scope: Scope, sources: list[Source] | None = None) -> str:
        nested = self.pick(sources or scope.sources, "struct", "list", "json", "map")
        if nested and self.chance(0.2):
            return self.member(scope, *nested)
        return self.column(scope, "integer", sources) or f"abs({self.rng.randrange(LIMIT)})"

    def value(self, scope: Scope, kind: str) -> str:
        if kind == "time":
            return self.time(scope)
        if kind == "text":
            return self.column(scope, "text") or f"strftime({self.time(scope)}, '%d %T')"
        a, b = self.integer(scope), self.integer(scope)
        local = f"{self.one('hour', 'day')}({self.time(scope)})"
        return self.one(a, a, a, f"({a} + {b})", f"({LIMIT} - {a})", local, f"CASE WHEN {a} > 9 THEN {b} ELSE 0 END")

    def aggregate(self, scope: Scope) -> str:
        source = self.rng.choice(scope.sources)
        keys = [column for column in source.columns if column.unique]
        if keys and self.chance(0.3):
            key = self.spell(scope, source, self.one(*keys))
            return f"{self.one('arg_min', 'arg_max')}({self.integer(scope, [source])}, {key})"
        return f"{self.one('min', 'max', 'max', 'sum')}({self.integer(scope)})"

    def naive_comparison(self, scope: Scope, source: Source, column: Column) -> str:
        """Microseconds without a zone are a UTC instant, as in the releases."""
        naive = f"make_timestamp({self.spell(scope, source, column)})"
        naive = either(naive, f"({naive} AT TIME ZONE 'UTC')")
        instant, operator = f"TIMESTAMPTZ {self.instant()}", self.one(*COMPARISONS)
        return self.one(
            f"{naive} {operator} {instant}",
            f"{instant} {operator} {naive}",
            f"{naive} {operator} {self.time(scope)}",
            f"{naive} BETWEEN {instant} AND {instant} + INTERVAL 9 HOUR",
            f"{naive} <> now() - INTERVAL 5 DAY",
        )

    def condition(self, scope: Scope, depth: int) -> str:
        operator, low = self.one(*COMPARISONS), self.rng.randrange(2, LIMIT - 6)
        if depth and self.chance(0.4):
            form = self.one("scalar", "EXISTS", "IN")
            if form == "scalar":
                return f"{self.integer(scope)} {self.one('=', operator)} {self.subquery(scope, 'scalar')}"
            left = "" if form == "EXISTS" else f"{self.integer(scope)} "
            return f"{left}{self.one('', '', 'NOT ')}{form} {self.subquery(scope, 'column')}"
        if self.chance(0.15):
            return f"({self.condition(scope, 0)} {self.one('AND', 'OR', 'OR')} {self.condition(scope, 0)})"
        if (microseconds := self.pick(scope.sources, "microseconds")) and self.chance(0.2):
            return self.naive_comparison(scope, *microseconds)
        return self.one(
            f"{self.value(scope, 'integer')} {operator} {low}",
            f"{self.integer(scope)} {operator} {self.integer(scope)}",
            f"{self.integer(scope)} BETWEEN {low} AND {low + 9}",
            f"{self.time(scope)} {operator} {self.instant()}",
            f"{self.time(scope)} BETWEEN {self.instant()} AND '2025-11-03'",
            f"{self.value(scope, 'text')} <> 'T'",
        )

    def link(self, scope: Scope, left: list[Source], right: list[Source]) -> str:
        """A condition that relates two sides."""
        kind = self.one("integer", "integer", "time", "text")
        a, b = self.column(scope, kind, left), self.column(scope, kind, right)
        if not (a and b):
            a, b = self.integer(scope, left), self.integer(scope, right)
        return f"{a} {'=' if kind == 'text' else self.one('=', '=', '<', '>=')} {b}"
