#!/usr/bin/env bats
# The guide's Python recipe with real pandas, Polars and matplotlib. man/guide/bars.png is the output of its bars.py.
# setup: dataframes
# bats file_tags=release

load ../lib/common
load ../lib/guide

section='Load a day into Python'

setup() {
	sc_setup
	export PATH=$SC_INTEROP/venv/bin:$PATH PYTHONPATH=$SC_INTEROP/dataframes
	export MPLCONFIGDIR=$BATS_FILE_TMPDIR MPLBACKEND=agg TZ=Asia/Tokyo
}

teardown() { sc_teardown; }

block() { guide print recipes.md "$section" "$1"; }

export_command() { block 1 | sed -n '/^sc-sql/,$p'; }

@test "the plot is the guide's picture, and its bars are those of SQL" {
	block 1 | sh -eu
	block 2 | sh -eu >out 2>err
	diff /dev/null err
	guide shows recipes.md "$section" 2 <out
	guide print 06-replay.md 'Export minute bars' | sed 's,data/trades,data/btc,; s/(price/(p::DOUBLE/g; s/amount/1/' | sh -eu >/dev/null
	python3 - "$SC_ROOT/man/guide/bars.png" <<-'END'
		import sys
		from bars import bars, pd, plt
		sql = pd.read_csv("bars.csv", index_col="minute", parse_dates=True).drop(columns=["volume", "partial"])
		assert len(bars) == 60
		assert list(bars.itertuples()) == list(sql.itertuples())
		assert (plt.imread("bars.png") == plt.imread(sys.argv[1])).all()
	END
}

@test "long ids and times stay exact beside a heartbeat and empty minutes, in Parquet and Arrow" {
	sc-log append --create --mirror --quiet data/btc <<-'END'
		[1,1704099600000001,{"id":1723161253937085123,"p":"99.50"}]
		[2,1704099660000000,{"ping":1}]
		[3,1704099900000000,{"id":7,"p":101}]
		[4,1704153600000000,{"id":8,"p":"102"}]
	END
	export_command | sh -eu
	export_command | sed s/parquet/arrow/g | sh -eu
	block 2 | sh -eu
	python3 - <<-'END'
		import pyarrow
		from bars import bars, day, pd, pl
		rows = pl.read_parquet("day.parquet").to_dicts()
		assert [row["id"] for row in rows] == [1723161253937085123, None, 7]
		assert rows[0]["time"].isoformat() == "2024-01-01T09:00:00.000001+00:00"
		assert day.to_dict("records") == rows
		assert pl.read_ipc_stream("day.arrow").to_dicts() == rows
		assert pyarrow.ipc.open_stream("day.arrow").read_all().to_pylist() == rows
		assert list(bars.close) == [99.5, 101]
		assert int(pd.read_parquet("day.parquet")["id"][0]) != rows[0]["id"], "the guide's warning is out of date"
	END
}
