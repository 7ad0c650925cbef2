"""Templates of random queries and scripts. Their results do not depend on the order in which rows are read."""

import random
from dataclasses import dataclass, field, replace

import clashing
from expressions import COMPARISONS, KINDS, Column, Expressions, Scope, Source
from template import either

ZONES = ["UTC", "America/New_York", "Asia/Kathmandu"]
SCALARS = ["integer", "time", "text"]
ORIGINS = {"sc_time": "streamcast_ts", "sc_offset": "litelink_offset"}
TYPES = {"integer": "BIGINT", "time": "TIMESTAMPTZ", "text": "VARCHAR"}


@dataclass
class Query:
    sql: str
    columns: list[Column]
    ordered: bool = False


@dataclass
class Script:
    query: Query
    before: list[str] = field(default_factory=list)
    after: list[str] = field(default_factory=list)  # undoes `before`


def log_columns(operand: clashing.Operand) -> list[Column]:
    names = ["litelink_offset", "streamcast_ts", *clashing.LOGS[operand.log], "sc_offset", "sc_time"]
    return [Column(name, name.startswith("sc_"), name in clashing.UNIQUE, operand.generated) for name in names]


class Statements(Expressions):
    """Generates one script."""

    def __init__(self, rng: random.Random, operands: list[clashing.Operand], zone: str) -> None:
        logs = [operand.log for operand in operands]
        clashes = clashing.clashes(logs)
        super().__init__(rng, clashes, clashes | {key for log in logs for key in clashing.LOGS[log]})
        self.zone = zone
        self.tables = {operand.name: log_columns(operand) for operand in operands}
        self.own_tables: dict[str, list[Column]] = {}  # a CTE, table or view that the next FROM reads

    def table_alias(self, taken: list[str]) -> str:
        names = ["x", "y", "z", "q", "a", "f", "g", "s", "t", "T", "b", "B"]
        used = {name if name in self.clashes else name.lower() for name in taken}
        free = [name for name in names if (name if name in self.clashes else name.lower()) not in used]
        return self.rng.choices(free, list(map(self.weight, free)))[0]

    def alias(self, kind: str, taken: list[Column]) -> str | None:
        free = [name for name in self.names[kind] if all(column.name != name for column in taken)]
        return self.rng.choices(free, list(map(self.weight, free)))[0] if free else None

    def table(self, visible: list[Source]) -> tuple[str, Source]:
        name, columns = self.own_tables.popitem() if self.own_tables else self.one(*self.tables.items())
        taken = [source.alias for source in visible]
        if name.lower() not in map(str.lower, taken) and self.chance(0.5):
            return self.name(name), Source(name, columns)
        alias = self.table_alias(taken)
        return f"{self.name(name)} {self.one('', 'AS ')}{self.name(alias)}", Source(alias, columns)

    def source(self, visible: list[Source], depth: int, derived: float = 0.25) -> tuple[str, Source]:
        if not depth or not self.chance(derived):
            return self.table(visible)
        query, alias = self.query(depth - 1), self.table_alias([source.alias for source in visible])
        return f"({query.sql}) {self.name(alias)}", Source(alias, query.columns)

    def join_by_name(self, scope: Scope, kind: str) -> str | None:
        """Returns the USING clause, which is empty for NATURAL, or None if the sides lack suitable columns."""
        left, right = ({column.name: column for column in source.columns} for source in scope.sources)
        common = [name for name in left if name in right]
        keys = [name for name in common if KINDS[name] in SCALARS and (kind != "ASOF" or right[name].unique)]
        if not keys:
            return None
        if kind == "NATURAL":
            scope.merged = common
            return ""
        key = self.rng.choices(keys, list(map(self.weight, keys)))[0]
        scope.merged = ["s", key] if "s" in common and key != "s" and self.chance(0.4) else [key]
        return f" USING ({', '.join(map(self.name, scope.merged))})"

    def join(self, scope: Scope, depth: int) -> str:
        """Adds the right side to the scope, except that of a semi or anti join."""
        left = list(scope.sources)
        kind = self.one("", "", "LEFT", "FULL", "ASOF", "ASOF", "NATURAL", "SEMI", "ANTI", "LATERAL")
        if kind == "LATERAL":
            alias, name = self.table_alias([source.alias for source in left]), self.one(*self.names["integer"])
            subquery = self.subquery(scope, self.one("scalar", "column"), name)
            scope.sources.append(Source(alias, [Column(name)]))
            return f" CROSS JOIN LATERAL {subquery} {self.name(alias)}"
        text, right = self.source(left, depth, 0.8 if kind == "NATURAL" else 0.25)
        scope.sources.append(right)
        by_name = len(left) == 1 and (kind == "NATURAL" or self.chance(0.4))
        condition = self.join_by_name(scope, kind) if by_name else None
        if condition is None:
            times = [column for column in right.columns if column.unique and KINDS[column.name] in SCALARS]
            if kind == "ASOF" and times:
                time = self.one(*times)
                own = self.time(scope, left) if KINDS[time.name] == "time" else self.column(scope, "integer", left)
                condition = f" ON {own} {self.one('>=', '>', '<=')} {self.spell(scope, right, time)}"
                symbols = self.column(scope, "text", left), self.column(scope, "text", [right])
                condition += f" AND {symbols[0]} = {symbols[1]}" if all(symbols) and self.chance(0.5) else ""
            else:
                kind = "" if kind in ("ASOF", "NATURAL") else kind
                condition = f" ON {self.link(scope, left, [right])}"
        if kind in ("SEMI", "ANTI"):
            scope.sources.pop()
            scope.merged = scope.merged if len(left) > 1 else []
        return f" {kind} JOIN {text}{condition}".replace("  ", " ")

    def from_clause(self, depth: int, joins: int) -> tuple[str, Scope]:
        text, source = self.source([], depth)
        scope = Scope([source])
        return "FROM " + text + "".join(self.join(scope, depth) for _ in range(joins)), scope

    def where(self, scope: Scope, depth: int, *more: str) -> str:
        conditions = [self.condition(scope, depth)] * self.chance(0.55) + list(more)
        return f" WHERE {' AND '.join(conditions)}" if conditions else ""

    def subquery(self, outer: Scope, form: str, alias: str = "") -> str:
        text, source = self.table(outer.all_sources())
        scope = Scope([source], outer)
        item = self.aggregate(scope) if form == "scalar" else self.integer(scope)
        links = [self.link(scope, [source], outer.sources)] * self.chance(0.8)
        return f"(SELECT {item}{alias and f' AS {self.name(alias)}'} FROM {text}{self.where(scope, 0, *links)})"

    def alias_condition(self, scope: Scope, columns: list[Column], probability: float) -> list[str]:
        """At most one condition on the name of a result column, which DuckDB may bind to an input column instead."""
        names = [column.name for column in columns if scope.allows(column.name) and KINDS[column.name] in SCALARS]
        if not names or not self.chance(probability):
            return []
        name = self.one(*names)
        bound = {"integer": str(self.rng.randrange(3, 15)), "time": self.instant(), "text": "'a'"}[KINDS[name]]
        return [f"{self.name(name)} {self.one(*COMPARISONS)} {bound}"]

    def add(self, items: list[str], columns: list[Column], kind: str, expression: str, name: str | None = None) -> None:
        if not name or any(column.name == name for column in columns):
            name = self.alias(kind, columns)
        if name:
            items.append(f"{expression} AS {self.name(name)}")
            columns.append(Column(name))

    def star(self, depth: int, final: bool) -> Query:
        """Only a final * may repeat a name."""
        text, scope = self.from_clause(depth, self.one(0, 0, 1))
        merged = [column for _, column in scope.columns() if column.name in scope.merged]
        # Whether * shows sc_time is not specified where a join merges the hidden column with a selected one.
        mixed = any(a.name == b.name and a.hidden != b.hidden for a in merged for b in merged)
        if mixed:
            return self.plain(depth)
        whole = final or len(scope.sources) == 1
        sources = scope.sources if whole and self.chance(0.8) else [self.one(*scope.sources)]
        prefix = "" if sources is scope.sources else f"{self.name(sources[0].alias)}."
        columns = [replace(c, unique=c.unique and len(scope.sources) == 1) for source in sources for c in source.columns]
        hidden = [
            column.name if prefix or column.name in scope.merged else f"{self.name(source.alias)}.{column.name}"
            for source in sources
            for column in source.columns
            if column.hidden and final
        ]
        once, excluded, change = list(dict.fromkeys(hidden)), [], ""
        # USING (sc_time) between two logs merges streamcast_ts, so * has that once.
        for origin in {ORIGINS[column.name] for column in merged if column.hidden and not prefix} - set(scope.merged):
            left, right = (f"{self.name(source.alias)}.{origin}" for source in sources)
            once.append(right)
            change = either("", f" REPLACE (coalesce({left}, {right}) AS {origin})")
        keys = [column for column in columns if column.name in self.clashes]
        if len(scope.sources) == 1 and keys and len(columns) > 1 and self.chance(0.4):
            key = self.one(*keys)
            columns.remove(key)
            if self.chance(0.5):
                excluded = [self.name(key.name)]
            else:
                change = f" REPLACE ({self.value(scope, 'integer')} AS {self.name(key.name)})"
                columns.append(Column(key.name))
        user, reference = (f" EXCLUDE ({', '.join(names)})" if names else "" for names in (excluded, excluded + once))
        select = f"SELECT {prefix}*{either(user, reference)}{change} "
        if not (prefix or user or change) and self.chance(0.5):
            select = either("", select)
        return Query(select + text + self.where(scope, depth), columns)

    def plain(self, depth: int, kinds: list[str] | None = None) -> Query:
        text, scope = self.from_clause(depth, self.one(0, 0, 1, 1, 1, 2) if depth else self.one(0, 0, 0, 1))
        items: list[str] = []
        columns: list[Column] = []
        for kind in kinds or ["integer", *self.rng.choices(SCALARS, [4, 2, 1], k=self.rng.randint(1, 3))]:
            found = self.pick(scope.sources, kind)
            if found and all(column.name != found[1].name for column in columns) and self.chance(0.6):
                items.append(self.spell(scope, *found, generated=False))
                columns.append(Column(found[1].name, unique=found[1].unique and len(scope.sources) == 1))
            else:
                self.add(items, columns, kind, self.value(scope, kind))
        aliases = [column for column in columns if scope.allows(column.name)]
        tail = self.where(scope, depth, *self.alias_condition(scope, columns, 0.25))
        if not kinds and depth and self.chance(0.2):
            self.add(items, columns, "integer", self.subquery(scope, "scalar"))
        elif not kinds and self.chance(0.3):
            key = self.name(self.one(*aliases).name) if aliases and self.chance(0.6) else self.value(scope, self.one(*SCALARS))
            partition = f"PARTITION BY {self.value(scope, 'text')} " * self.chance(0.4)
            window = f"{self.one('rank()', f'sum({self.integer(scope)})')} OVER ({partition}ORDER BY {key})"
            self.add(items, columns, "integer", window)
            tail += "".join(f" QUALIFY {condition}" for condition in self.alias_condition(scope, columns, 0.5))
        return Query(f"SELECT {'DISTINCT ' * self.chance(0.1)}{', '.join(items)} {text}{tail}", columns)

    def grouped(self, depth: int) -> Query:
        text, scope = self.from_clause(depth, self.one(0, 0, 1))
        items: list[str] = []
        columns: list[Column] = []
        found = self.pick(scope.sources, self.one(*SCALARS)) or self.pick(scope.sources, *SCALARS)
        assert found
        source, column = found
        kind, key = KINDS[column.name], self.spell(scope, source, column)
        coarse = {"integer": f"{key} % 3", "time": f"date_trunc('{self.one('hour', 'day')}', {key})", "text": f"upper({key})"}
        expression = self.one(key, coarse[kind], coarse[kind])
        self.add(items, columns, kind, expression, column.name if self.chance(0.6) else None)
        name = columns[0].name
        groups = ["1", "ALL", f"{self.name(source.alias)}.{self.name(column.name)}"]
        # In GROUP BY, an input column wins over an alias, except a hidden one: the reference then needs the position.
        if scope.allows(name) and (name == column.name or not scope.count(name)):
            is_hidden = all(other.hidden for _, other in scope.columns() if other.name == name)
            groups += [either(self.name(name), "1") if column.hidden and is_hidden else self.name(name)] * 3
        group = self.one(*groups[: 2 if column.name in scope.merged else None])
        for _ in range(self.rng.randint(1, 3)):
            found = self.pick(scope.sources, "integer", "time")
            if found and self.chance(0.5):
                kind = KINDS[found[1].name]
                self.add(items, columns, kind, f"{self.one('min', 'max')}({self.spell(scope, *found)})", found[1].name)
            else:
                self.add(items, columns, "integer", self.aggregate(scope))
        having = self.alias_condition(scope, columns[1:], 0.35)
        if depth and self.chance(0.25):
            # A subquery there can refer only to a grouped column.
            outer = Scope([Source(source.alias, [column] if group == groups[2] else [])])
            having.append(f"{self.aggregate(scope)} {self.one(*COMPARISONS)} {self.subquery(outer, 'scalar')}")
        where = self.where(scope, 0, *self.alias_condition(scope, [c for c in columns if scope.count(c.name)], 0.25))
        tail = f" HAVING {' AND '.join(having)}" if having else ""
        return Query(f"SELECT {', '.join(items)} {text}{where} GROUP BY {group}{tail}", columns)

    def whole_log(self, name: str, final: bool) -> str:
        scope = Scope([Source(name, self.tables[name])])
        select = either(self.one("", "SELECT * "), "SELECT * EXCLUDE (sc_offset, sc_time) " if final else "")
        return f"{select}FROM {self.name(name)}{self.where(scope, 0)}"

    def set_operation(self, depth: int, final: bool) -> Query:
        by_name = self.chance(0.5)
        operator = self.one("UNION ALL BY NAME", "UNION BY NAME") if by_name else self.one("UNION", "EXCEPT", "INTERSECT")
        if self.chance(0.3):
            first = self.one(*self.tables)
            names = [first, self.one(*self.tables) if by_name else first]
            sides = [Query(self.whole_log(name, final), self.tables[name]) for name in names]
        elif by_name:
            sides = [self.plain(depth), self.plain(0)]
        else:
            kinds = self.one(["integer"], ["integer", "integer"], ["integer", "time"], ["text", "integer"])
            sides = [self.plain(depth, kinds), self.plain(0, kinds)]
        columns = {c.name: Column(c.name, c.hidden) for side in sides[: 1 + by_name] for c in side.columns}
        return Query(f"{sides[0].sql} {operator} {sides[1].sql}", list(columns.values()))

    def order(self, query: Query) -> Query:
        """The positions after the name make the order total."""
        key = self.name(self.one(*query.columns).name) + self.one("", " DESC")
        positions = ", ".join(str(i + 1) for i in range(len(query.columns)))
        return Query(f"{query.sql} ORDER BY {key}, {positions}{self.one('', ' LIMIT 1', ' LIMIT 5')}", query.columns, True)

    def query(self, depth: int, final: bool = False, stored: bool = False) -> Query:
        """A stored result keeps its hidden columns, which a printed one omits."""
        form = self.rng.choices(["plain", "grouped", "star", "set"], [9, 4, 3, 3])[0]
        if form == "star":
            return self.star(depth, final and not stored)
        if form == "set":
            query = self.set_operation(max(depth - 1, 0), final and not stored)
        else:
            query = self.plain(depth) if form == "plain" else self.grouped(depth)
        sortable = not any(column.hidden for column in query.columns)
        return self.order(query) if sortable and self.chance(0.4 if final else 0.15) else query

    def column_list(self, query: Query) -> tuple[str, list[Column]]:
        """Sometimes renames the columns of a CTE or view, unless they come from a star."""
        if any(KINDS[column.name] not in SCALARS for column in query.columns) or "*" in query.sql or self.chance(0.7):
            return "", query.columns
        columns: list[Column] = []
        for column in query.columns:
            name = self.alias(KINDS[column.name], columns)
            assert name
            columns.append(Column(name, unique=column.unique))
        return f" ({', '.join(self.name(column.name) for column in columns)})", columns

    def change_table(self, table: str, columns: list[Column]) -> str:
        """A statement on the table. Updates its columns to match."""
        scope = Scope([Source(table, list(columns))])
        keys = [column for column in columns if KINDS[column.name] == "integer" and not column.name.endswith("_offset")]
        target, old = self.name(table), self.one(*keys) if keys else None
        new, form = self.alias("integer", [*columns, Column("sc_offset")]), self.one("DROP", "RENAME", "ADD", "UPDATE", "DELETE")
        if old and form == "UPDATE":
            return f"UPDATE {target} SET {self.name(old.name)} = {self.value(scope, 'integer')}{self.where(scope, 0)}"
        if old and form == "DROP" and len(columns) > 2:
            columns.remove(old)
            return f"ALTER TABLE {target} DROP COLUMN {self.name(old.name)}"
        if old and new and form == "RENAME":
            columns[columns.index(old)] = Column(new)
            return f"ALTER TABLE {target} RENAME COLUMN {self.name(old.name)} TO {self.name(new)}"
        if new and form == "ADD":
            columns.append(Column(new))
            return f"ALTER TABLE {target} ADD COLUMN {self.name(new)} BIGINT DEFAULT 7"
        return f"DELETE FROM {target} WHERE {self.condition(scope, 0)}"

    def create(self, form: str, name: str) -> list[str]:
        """A copy of a log has the columns that sc_time and sc_offset come from, so it has them too."""
        query = self.plain(0) if form == "INSERT" else self.query(0, final=True, stored=True) if self.chance(0.5) else None
        if not query or len({column.name for column in query.columns}) < len(query.columns):
            log = self.one(*self.tables)
            query = Query(self.whole_log(log, final=form == "INSERT"), self.tables[log])
        columns = [Column(column.name, column.hidden) for column in query.columns if form != "INSERT" or not column.hidden]
        if form == "INSERT":
            self.rng.shuffle(columns)
            definition = ", ".join(f"{self.name(column.name)} {TYPES[KINDS[column.name]]}" for column in columns)
            statements = [f"CREATE TABLE {self.name(name)} ({definition})", f"INSERT INTO {self.name(name)} BY NAME {query.sql}"]
        else:
            statements = [f"CREATE {form} {self.name(name)} AS {query.sql}"]
        if form != "VIEW" and self.chance(0.6):
            statements.append(self.change_table(name, columns))
        self.own_tables[name] = columns
        return statements

    def script(self) -> Script:
        form = self.rng.choices(["query", "WITH", "TABLE", "INSERT", "VIEW", "SET"], [66, 14, 7, 5, 4, 4])[0]
        name = self.table_alias(list(self.tables))
        if form == "query":
            return Script(self.query(self.one(0, 1, 1, 1, 2), final=True))
        if form == "SET":
            there, back = (f"SET TimeZone = '{zone}'" for zone in (self.one(*ZONES), self.zone))
            return Script(self.query(1, final=True), [there], [back])
        if form == "WITH":
            inner = self.query(0)
            names, self.own_tables[name] = self.column_list(inner)
            query = self.query(self.one(0, 1), final=True)
            return Script(replace(query, sql=f"WITH {self.name(name)}{names} AS ({inner.sql}) {query.sql}"))
        before = self.create(form, name)
        drop = f"DROP {'VIEW' if form == 'VIEW' else 'TABLE'} IF EXISTS {self.name(name)}"
        return Script(self.query(0, final=True), before, [drop])
