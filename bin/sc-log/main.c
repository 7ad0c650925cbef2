/* sc-log: durable logs of lines: create, append, read, and what else is done to one. */
#include "sc-log.h"

static const struct sc_verb verbs[] = {
	{ "create", "LOG", 1, 1, "create a log", create_options, sizeof(struct create_opts),
	  run_create },
	{ "append", "LOG", 1, 1,
	  "append rows from standard input, and print each as [offset,msg] once it is on disk",
	  append_options, sizeof(struct append_opts), run_append },
	{ "read", "LOG...", 1, -1, "print rows", read_options, sizeof(struct read_opts), run_read },
	{ "tail", "LOG...", 1, -1, "print the last rows, and with -f follow the log", tail_options,
	  sizeof(struct read_opts), run_tail },
	{ "info", "LOG|ARCHIVE|DIR", 1, 1,
	  "describe a log or an archive, or list those in a directory", plain_options,
	  sizeof(struct plain_opts), run_info },
	{ "check", "LOG|DIR", 1, 1,
	  "check that rows arrive and are archived, for cron and monitors", check_options,
	  sizeof(struct check_opts), run_check },
	{ "verify", "LOG|ARCHIVE", 1, 1, "check every byte, and print a hash of the rows",
	  verify_options, sizeof(struct verify_opts), run_verify },
	{ "trim", "LOG", 1, 1, "delete the oldest rows", trim_options, sizeof(struct trim_opts),
	  run_trim },
	{ "schema", "[FILE]", 0, 1, "infer a schema from sample rows in FILE or on standard input",
	  plain_options, sizeof(struct plain_opts), run_schema },
	{ "migrate", "LOG", 1, 1, "change the schema, retention or message limit, or correct times",
	  migrate_options, sizeof(struct migrate_opts), run_migrate },
	{ "retire", "LOG", 1, 1, "refuse new rows from every writer; the log stays readable",
	  retire_options, sizeof(struct retire_opts), run_retire },
	{ "revive", "LOG", 1, 1, "let a retired log accept rows again", revive_options,
	  sizeof(struct retire_opts), run_revive },
	{ "source", "LOG NAME", 2, 2, "print the last offset stored from a source", plain_options,
	  sizeof(struct plain_opts), run_source },
	{ "backup", "LOG DEST", 2, 2, "copy a log, even while it is in use, to a new directory",
	  plain_options, sizeof(struct plain_opts), run_backup },
	{ "restore", "LOG", 1, 1,
	  "rebuild a lost log from its archive or a backup; the new log takes the archive over",
	  restore_options, sizeof(struct restore_opts), run_restore },
	{ "replicate", "LOG", 1, 1, "keep LOG up to date as a replica of a log in a bucket",
	  replicate_options, sizeof(struct replicate_opts), run_replicate },
	{ "attach", "LOG", 1, 1, "copy LOG to a bucket, and turn LOG into a replica of that copy",
	  attach_options, sizeof(struct replicate_opts), run_attach },
	{ "detach", "LOG", 1, 1, "turn a replica into a local log", detach_options,
	  sizeof(struct detach_opts), run_detach },
	{ "reindex", "LOG", 1, 1, "rebuild the index from the journals and segments", plain_options,
	  sizeof(struct plain_opts), run_reindex },
};

static const struct sc_example examples[] = {
	{ "Create a log and append two rows",
	  "printf '{\"a\":1}\\n{\"a\":2}\\n' | sc-log append --create data/trades" },
	{ "Print the last ten rows and follow the log", "sc-log tail -f data/trades" },
	{ "Create a log for any JSON values", "sc-log create data/events" },
	{ "Print the last three rows", "sc-log tail -n 3 data/trades" },
	{ "Print a range of offsets", "sc-log read data/trades --from 100 --to 200" },
	{ "Infer a schema from sample rows, and create a log with it",
	  "sc-log schema <sample.ndjson | sc-log create data/quotes --schema -" },
	{ "Print one hour of rows without their offsets",
	  "sc-log read data/trades --since 2026-11-30T09:00:00Z --until 2026-11-30T10:00:00Z "
	  "--payload" },
	{ "Copy each remote row once; --cursor detects a log that was recreated",
	  "sc-sub --after \"$(sc-log source copy trades)\" --cursor copy.cursor "
	  "ws://host:8765/trades | sc-log append --quiet --source trades copy" },
	{ "Preview a schema change, then apply it while writers are running",
	  "sc-log migrate data/trades --schema new.json --dry-run && sc-log migrate data/trades "
	  "--schema new.json" },
	{ "Rebuild a lost log from the archive that sc-seal --ship wrote",
	  "sc-log restore data/trades --archive s3://bucket/prod" },
	{ "Describe a log", "sc-log info data/trades" },
	{ "List the logs in a directory", "sc-log info data" },
	{ "Count a log's rows", "sc-log info --json data/trades | jq .rows" },
	{ "Check the feed and the archive",
	  "sc-log check data/trades --max-age 1m --max-missed 10m --max-unarchived 10m" },
	{ "In cron: print only problems", "sc-log check -q data/trades --max-age 5m" },
	{ "Verify every row", "sc-log verify data/trades" },
	{ "Delete the rows below an offset", "sc-log trim data/trades --before 1000" },
	{ "Delete them even if they are not archived",
	  "sc-log trim data/trades --before 1000 --drop-unarchived" },
	{ "Save an inferred schema for editing", "sc-log schema sample.ndjson >new.json" },
	{ "Keep a log's rows, whatever limits sc-seal has",
	  "sc-log migrate data/trades --keep-local forever --keep-archive forever" },
	{ "Allow larger messages", "sc-log migrate data/trades --max-message 32M" },
	{ "Recover from a clock that was ahead", "sc-log migrate data/trades --fix-times" },
	{ "End a stream and seal all its rows",
	  "sc-log retire data/trades && sc-seal data/trades" },
	{ "Accept rows again", "sc-log revive data/trades" },
	{ "Pause the writers during maintenance",
	  "sc-log retire data/l2 && ./maintenance && sc-log revive data/l2" },
	{ "Back up a log that is in use", "sc-log backup data/trades /mnt/backup/monday/trades" },
	{ "Back up a log, and print the hash of the copied rows",
	  "sc-log backup data/l2 l2.bak && sc-log verify l2.bak" },
	{ "Return to a backup", "sc-log restore data/l2 --backup l2.bak" },
	{ "Test an archive without disturbing its log",
	  "sc-log restore /tmp/drill/trades --archive s3://bucket/prod --copy" },
	{ "Print a copy's position", "sc-log source copy trades" },
	{ "Rebuild a log, downloading only the last day",
	  "sc-log restore data/trades --archive /mnt/backup --keep-local 1d" },
	{ "Keep a replica of a log in a bucket",
	  "sc-log replicate --store s3://bucket/trades data/trades" },
	{ "Update it once, downloading at most a day of the archive",
	  "sc-log replicate --once --keep-local 1d --store s3://bucket/trades data/trades" },
	{ "Replicate an existing log", "sc-log attach --store s3://bucket/trades data/trades" },
	{ "Replicate a log, then append to it as the leader",
	  "sc-log attach --store s3://bucket/l2 data/l2 && "
	  "sc-log append --store s3://bucket/l2 data/l2" },
	{ "Continue with a replica after its store was lost", "sc-log detach data/trades" },
	{ "End replication after stopping all leaders",
	  "sc-log replicate --once --store s3://bucket/l2 data/l2 && sc-log detach --jump 0 "
	  "data/l2" },
	{ "Rebuild the index", "sc-log reindex data/trades" },
	{ "Check a log after restoring files from a backup",
	  "sc-log reindex data/trades && sc-log verify data/trades" },
	{ NULL, NULL },
};

static const int statuses[] = { 1, 65, 66, 69, 70, 73, 74, 75, 76, 77, 78, 79, 80, 0 };

static const struct sc_program program = {
	.name = "sc-log",
	.purpose = "create, append to, read and maintain durable logs of JSON rows",
	.description = "A log is a directory of rows. Each row is a JSON message with an offset, "
		       "starting at 1, and is printed as one line, [offset,msg], with its values "
		       "byte for byte as received. A row that append has printed is on disk. Any "
		       "number of processes can append to, read and follow a log concurrently.",
	.verbs = verbs,
	.verb_count = sizeof(verbs) / sizeof(verbs[0]),
	.examples = examples,
	.statuses = statuses,
	.monitor_verb = "check",
};

int main(int argc, char **argv)
{
	return sc_program_main(&program, argc, argv);
}
