/* Seeded random jq programs and rows, for the tests of the fast path. */
#ifndef SC_TESTS_JQ_GENERATOR_H
#define SC_TESTS_JQ_GENERATOR_H

#include "../../check.h"
#include "json/jq/jq.h"

#define TEXT_MAX (1 << 20)
#define CHOICES(...) ((const char *const[]){ __VA_ARGS__, NULL })

/* @X expands to a choice from grammar['X'], and @@ to @. At the depth limit, E becomes P and V becomes S. */
static const char *const *const grammar[128] = {
	['E'] = CHOICES("@P", "@L", "@E | @E", "@E, @E", "@E // @E", "@E and @E", "@E or @E",
			"(@P @C @L)", "(@P @C @P)", "((@E) @C (@E))", "select(@E)",
			"select(@P @C @L)", "[@E]", "[@E][]", "[@E][-1]", "(@E).a?",
			"{a, \"x y\": (@E), end: @P | not}", "{b: @L, a: [@E]}", "(@E | not)",
			"(.n? | tonumber)", "(.[]? | @E)"),
	['P'] = CHOICES(".", ".a", ".b", ".a?", ".b?", ".n?", ".a.b?", ".b[0]?", ".[\"a\"]?",
			".\"é\"?", ".[1]?", ".a[-2]?", ".[]", ".b[]?", "empty", "@L"),
	['L'] = CHOICES("null", "true", "false", "\"a\"", "\"\"", "\"é\"", "[]", "{}", "1", "-2.5",
			"@N"),
	['C'] = CHOICES("==", "!=", "<", "<=", ">", ">="),
	['D'] = CHOICES("0", "0", "00", "1", "5", "9", "1234567"),
	['N'] = CHOICES("0", "-0", "1", "1.0", "-2.50", "1e0", "0.0001", "1E-5", "1e16", "1e400",
			"-0.0", "9007199254740992", "-9007199254740993", "0.30000000000000004",
			"1e300", "1.00000000000000000001", "0.@D@D@D@D", "-1@D@D.@D@D", "9@D@D@D",
			"900719925474099@D", "9.00719925474099@D"),
	['S'] = CHOICES("null", "true", "false", "@N", "@N", "\"@N\"", "\"a\"", "\"\\u0061\"",
			"\"\"", "\"a\\u0000\"", "\"é\"", "\"\\u00e9\"", "\"\\ud83d\\ude00\\n\"",
			"\" 1\"", "\"\\ud83d\"", "\"\\ufffd\"", "\"a b\""),
	['K'] = CHOICES("\"a\"", "\"b\"", "\"c\"", "\"d\"", "\"é\"", "\"\\u0061\"", "\"\""),
	['W'] = CHOICES("", "", "", "", "", " ", "\t", " \r\n "),
	['V'] = CHOICES("@S", "@S", "@S", "[@W]", "{@W}", "[@V@W,@W@V]", "{@K:@V,@W@K@W:@V}"),
	['R'] = CHOICES("@W@V@W", "{\"a\":@V,\"b\":@W@V,\"n\":\"@N\"}",
			"{\"n\":@N,\"b\":@S,\"a\":@S}", "{@W@K:@V,\"n\":\"@N\",@K:@V@W}"),
	/* nested objects with duplicate keys, and conditions on their members */
	['J'] = CHOICES("\"a\"", "\"a\"", "\"b\"", "\"ab\"", "\"ac\"", "\"another key\"", "@K"),
	['M'] = CHOICES("1", "2", "null", "@J", "{}", "[{@J:1}]", "{@J:@M}", "@O"),
	['O'] = CHOICES("{@J:@M,@J:@M}", "{@W@J@W:@W@M@W,@W@J:@M,@J:@M@W}"),
	['F'] = CHOICES(".a", ".b", ".ab", ".a.b?", ".a.a?.ab?", ".\"é\"", "(.b | select(.a?))"),
	['G'] = CHOICES("@F", "@F @C 1", "@F == {}", "@F and @F == 2", "(@F // @F).a?", "@F[]?",
			"select(@F) | @F", "@F | not"),
	/* filters (t), with values (v), paths (p), functions (f), tests (b) and calls of libjq (c) */
	['t'] = CHOICES("@p | @b", "@p | @b?", "(@p | @f | @b)?", "@v @C @v", "@v == (@l, @l)",
			"@v", "@a", "@a @C @x", "(@a @C @x)?", "(@p | @b?) and @v",
			"@v or (@p | @b?)", "select(@v) | @t",
			"if @v then @t elif @p then @l else @v end", "@q(@p[]?; @b?)",
			"@p | @q(@b)", "@q(@v; @b)", "IN(@v; @l, @l)", "@p | map(@f?)",
			"(@t)? // @l", "(@t)?", "try (@t)", "try (@p | @b) catch @l @C @v",
			"(@v) as $x | (@v) as $y | $x.s? @C $y",
			"(@v) as $x | ((@v) as $x | $x) @C ($x | @c)",
			"@p as $x | @p | ltrimstr($x)", "1 + @p as $x | $x", "@p | @c | @b", "@z",
			"@z @C @l", "@z + @x", "[@z, @z]", "[..]", ".. | strings | @b?",
			"(@p | @c)? | @f | . @C @l", "(@p | @c | @b)?", "@p[1:]? == @s"),
	['z'] = CHOICES("\"\\(@v)\"", "\"\\(@x)\\t\\(@p)é\"", "\"1\\(@a)\\\\\"",
			"\"\\(@p)\\/\\(@q(@b))\"", "\"\\(@x)\\(@x)\"",
			"\"\\(@x) \\b\\f\\r\\n\\(.s)\"", "\"\\(@p // @N) \\\\(\"",
			"\"\\\"\\(@z) \\(@p | @c)\""),
	/* filters with templates (z) or with recursion (w) */
	['T'] = CHOICES("@z", "@z", "@p | @m", "(@z)?", "try @z catch 1", "@z @C @l", "@z + @x",
			"@x + @z", "[@z, @z]", "{a: @z}", "@z | @f", "@z | @b", "@z | @c",
			"(@v) as $x | \"\\($x)\\(@p)\"", "@s + @p + @s", "@x | tostring", "@w",
			"@p | @w", "[@p, {a: @p}] | @w"),
	/* filters (U) that write values (Y) as text (X), search them (H), or capture groups (I) */
	['U'] = CHOICES("@Y | @X", "@Y | @X", "@Y | @X | @H", "@Y | @X | @H", "@Y | @H",
			"(@Y | @H)?", ".. | (@H)?", "@Y | @X | ascii_downcase | @H",
			"@Y | @X | ascii_upcase | @H", "@Y | @X | ascii_downcase", "@Y | @X | @f",
			"@Y | @X | @c", "@Y | @X | @X", "(@Y | @X) @C @l", "((@Y | @X) @o @x)?",
			"(@x @o ([@x] | @X))?", "\"1\\(@Y)\" + ([@x] | @X)", "\"\\(@Y)\\(@Y)\"",
			"select((@H)?) | .k", "@p | capture(\"@I\")",
			"(@p | capture(\"@I@I\"; \"i\"))?", "((.q | capture(\"@I\").x) @o @x)?",
			"(.q | capture(\"@I\").x) @C @x", ".s | capture(\"@I\") | @X"),
	['Y'] = CHOICES(".", ".", ".a", ".o", ".l", "@p", "@v", "[@p, @x, @l]", "[.s, .n, .m]",
			"{s, a: (@a)}", "[@p | @c]"),
	['X'] = CHOICES("tostring", "tostring", "tojson", "tojson", "@@csv", "@@tsv", "@@csv?",
			"@@csv \"a\\(.)\"", "@@json", "(@@base64 + \"a\")"),
	['H'] = CHOICES("@b", "@b", "@b?", "@b or @b", "test(\"\\\"s\\\":\\\"a\")",
			"contains(\"\\\\\")", "test($ENV.SC_A; \"i\")", "test($ENV.SC_DIGITS)",
			"test($ENV.SC_QUOTE)", "test($ENV.SC_UNSET)", "contains($ENV.SC_QUOTE)",
			"contains(. + \"\")", "capture(\"@I\")", "select(test(\"a\"))"),
	['I'] = CHOICES("(?<x>.)", "(?<y>[^b]*)(.)(?<x>.*)", "(?<x>\\\\d+)", "(?<x>a)|(?<y>b)",
			"(?<x>a?)", "(?<x>z)?.", "(?<x>a)|(?<x>b)", "a", "(?<é>[\\\"\\nß])"),
	['m'] = CHOICES("\"\\(.)\"", "\"\\(.s)\\(.[0]?)\"", "\"<\\(.[]?)>\"", "[.] | \"\\(.)\""),
	['w'] = CHOICES("..", "[..]", "[..?]", ".. | strings | @b?", "any(..; @b?)", ".. | @m?",
			"[.. | numbers | @f]", "(.. | .s)?", ".. | .s? // empty"),
	['q'] = CHOICES("any", "all"),
	['v'] = CHOICES("@p", "@l", "(@p | @f)", "(@p | @f?)", "(@p | @c)?", "(@p, @p)",
			"(@p + @l)?"),
	['p'] = CHOICES(".s", ".s", ".n", ".a", ".o", ".o.s", ".a.a", ".a[0]?", ".l", ".l[]",
			".absent"),
	['a'] = CHOICES("@x @o @x", "@x @o @x @o @x", "(@x @o @x | @f)"),
	['x'] = CHOICES(".n", ".n", ".m", "(.q | tonumber)", "(.m, 2)", ".a", "3", "-2", "1.10",
			"1e3", ".q", ".q", "@y"),
	['y'] = CHOICES(".s", "\"2\"", "(\"2\")", "\".\"", "(.absent // \"0\")", "(.q | tostring)",
			"(.q | ltrimstr(\"1\"))", "\"1\"?", "$ENV.SC_NUMBER"),
	['o'] = CHOICES("+", "-", "*", "/", "%"),
	['s'] = CHOICES("\"a\"", "\"b\"", "\"\"", "\"é\"", "\"1\"", "\"\\n\"", "\"\\/\"",
			"$ENV.SC_A", "env.SC_A", "$ENV.SC_QUOTE"),
	['l'] = CHOICES("@s", "@s", "@L", "$ENV.SC_UNSET", "\"string\""),
	['f'] = CHOICES("type", "length", "tonumber", "tostring", "ascii_downcase", "ascii_upcase",
			"floor", "ceil", "round", "fabs", "first", "last", "values", "booleans",
			"numbers", "strings", "arrays", "objects"),
	['b'] = CHOICES("startswith(@s)", "endswith(@l)", "contains(@l)", "has(\"s\")", "has(@l)",
			"IN(@l, @l, @l)", "test(\"@r\")", "test(\"@r|@r\"; \"i\")", "(. @C @l)"),
	['r'] = CHOICES("a", "^a", "b$", "^a b$", "^", "^$", "K", "ss", "a|1", "^.$", "\\\\d+", "é",
			"("),
	['c'] = CHOICES("ltrimstr(\"a\")", "split(\" \")[]", "keys", "tojson", "sqrt", "add",
			".[:1]", "first(1.0)", "\"\\(.))\"", ". as $x | [$x]", "try error catch 1",
			"(try sqrt catch \"a\")", "(1, error(null))", "(-.)", "(def f: 1; f)",
			"first(.[]?)"),
	['u'] = CHOICES("@S", "\"a\"", "\"Ab\"", "\"a b\"", "\"b\\n\"", "\"B\\na\\/\"", "\"ß\"",
			"\"\\u212a\"", "\"\\\"\"", "\"\\tA,\\\\\\r\"", "\"\x7f\"",
			"\"\\u0001 The Quick @@[Brown`{ Fox\""),
	['n'] = CHOICES("@N", "0", "3", "-7", "2.5", "0.1", "1@D.@D"),
	['k'] = CHOICES("0", "1", "2", "3", "4", "5", "6", "7"),
	/* regular expressions (e) of atoms (g), and the characters of a text (h) */
	['e'] = CHOICES("@g", "@g", "@g", "@g@g", "@g*", "@g+", "@g?", "(@e|@e)", "@e@e", "^@e",
			"@e$", "@g|", "@i"),
	['g'] = CHOICES("a", "a", "B", "s", "k", "1", " ", ".", "\\.", "\\d", "\\s", "\\w", "[a-c]",
			"[^a]", "[1B.]", "[Z-a]", "[@i@i]"),
	['i'] = CHOICES("", "^", "$", "*", "+", "?", "(", ")", "[", "]", "{2}", "-", ":", "&", "\\",
			"\\b", "é", "\n"),
	['h'] = CHOICES("", "", "", "a", "a", "a", "A", "b", "B", "ss", "1", " ", ".", "_", "@i",
			"@j"),
	['j'] = CHOICES("\n", "\r", "\v", "\x1c", "ß", "\u212a", "\u0661", "\u00a0"),
	/* parts of a plain word (A), and padding (Z) */
	['A'] = CHOICES("a", "B", "s", "ss", "K", "n", "u", "1", " ", "_", "-", "#", "`"),
	['Z'] = CHOICES("", "x", "xxxxxx", "xxxxxxxxxxxxx", "@Z@Z"),
	/* conditions for the statistics */
	['Q'] = CHOICES(".a @C @L", "@L @C .a", ".a @C @N", ".a", ".a @C .b", ".a @C (@L, @L)",
			"(.a | IN(@L, @L))", "(.a | tonumber)", ".a @C \"@N\""),
	['B'] = CHOICES("@Q", "@Q and @Q", "@Q or @Q and @Q", "select(@Q) | @Q", "@Q or @Q | not",
			"select(@Q) | not"),
};

static uint64_t random_state;

static size_t below(size_t limit)
{
	random_state = random_state * 6364136223846793005u + 1442695040888963407u;
	return limit ? (size_t)(random_state >> 33) % limit : 0;
}

static void expand(struct sc_bytes *out, const char *text, int depth)
{
	for (; *text; text++) {
		size_t count = 0;
		int symbol;

		if (*text != '@' || *++text == '@') {
			sc_bytes_putc(out, *text);
			continue;
		}
		symbol = (unsigned char)*text;
		if (depth <= 0 && (symbol == 'E' || symbol == 'V'))
			symbol = symbol == 'E' ? 'P' : 'S';
		while (grammar[symbol][count])
			count++;
		CHECK(count > 0);
		expand(out, grammar[symbol][below(count)], depth - 1);
	}
}

static const char *generate(struct sc_bytes *out, const char *pattern)
{
	sc_bytes_clear(out);
	expand(out, pattern, 3);
	return sc_bytes_str(out);
}

static struct sc_jq *compiled(const char *program)
{
	struct sc_err err = { 0 };
	struct sc_jq *jq = NULL;

	if (sc_jq_compile(program, &jq, &err) < 0)
		FAIL("%s: %s", program, err.reason);
	return jq;
}

#endif
