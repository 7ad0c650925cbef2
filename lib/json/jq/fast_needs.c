/* json/jq/fast_needs.c: which members of its input a condition reads, and where they can be. */
#include "json/jq/fast_internal.h"
#include "json/vector.h"

static void need_whole(struct sc_fast_need *need)
{
	if (need)
		need->whole = true;
}

static struct sc_fast_need *need_member(struct sc_fast_program *p, struct sc_fast_need *object,
					struct sc_span name)
{
	struct sc_fast_need *member;

	for (member = object->first; member; member = member->next)
		if (sc_span_equal(member->name, name))
			return member;
	if (p->need_count == SC_FAST_NEEDS_MAX || !name.len) {
		need_whole(object);
		return NULL;
	}
	member = &p->needs[p->need_count++];
	*member = (struct sc_fast_need){ .name = name, .next = object->first };
	object->first = member;
	return member;
}

/*
 * Notes what N reads of INPUT, and returns the part that its results are. NULL stands for values
 * that are complete already.
 */
static struct sc_fast_need *trace(struct sc_fast_program *p, const struct sc_fast_node *n,
				  struct sc_fast_need *input)
{
	if (!n || !input)
		return NULL;
	switch (n->op) {
	case SC_FAST_KINDS:
	case SC_FAST_IDENTITY:
		return input;
	case SC_FAST_FIELD:
		return need_member(p, input, n->name);
	case SC_FAST_HAS:
		need_member(p, input, n->name);
		return NULL;
	case SC_FAST_BIND:
		need_whole(trace(p, n->left, input));
		return trace(p, n->right, input);
	case SC_FAST_TRY:
		return trace(p, n->left, input);
	case SC_FAST_ANY:
	case SC_FAST_ALL:
		trace(p, n->right, trace(p, n->left, input));
		return NULL;
	case SC_FAST_TEMPLATE:
		trace(p, n->right, input);
		[[fallthrough]];
	case SC_FAST_CALL: /* libjq never gets the whole input, but a search checks it for an error */
		need_whole(input == p->needs && !n->call.regex ? NULL : input);
		return NULL;
	case SC_FAST_PIPE:
		return trace(p, n->right, trace(p, n->left, input));
	case SC_FAST_SELECT: /* whether a value is true follows from its kind */
		trace(p, n->left, input);
		return input;
	case SC_FAST_LITERAL:
	case SC_FAST_EMPTY:
	case SC_FAST_VARIABLE:
	case SC_FAST_TYPE:
	case SC_FAST_NOT:
		return NULL;
	case SC_FAST_IF:
	case SC_FAST_OR:
	case SC_FAST_AND:
		trace(p, n->left, input);
		trace(p, n->right, input);
		return NULL;
	case SC_FAST_COMMA:
	case SC_FAST_ALTERNATIVE:
	case SC_FAST_COMPARE:
	case SC_FAST_ARITHMETIC:
	case SC_FAST_ARRAY:
	case SC_FAST_PART:
	case SC_FAST_IN:
		need_whole(trace(p, n->left, input));
		need_whole(trace(p, n->right, input));
		return NULL;
	default:
		need_whole(input);
		return NULL;
	}
}

void sc_fast_find_needs(struct sc_fast_program *p)
{
	p->need_count = 1;
	trace(p, p->root, p->needs);
}

#ifdef SC_SCAN_VECTOR
/* The test of last_mention, for 16 positions from P. */
static inline sc_vector mentions(const char *p, struct sc_span name)
{
	return (sc_vector_load(p) == '"') & (sc_vector_load(p + 1) == (signed char)name.data[0]) &
	       (sc_vector_load(p + name.len + 1) == '"');
}
#endif

/*
 * The last position after FROM of what may be NAME in quotes, judging by its length and its first
 * byte. FROM if there is none.
 */
static size_t last_mention(struct sc_span text, size_t from, struct sc_span name)
{
	const size_t closing = name.len + 1;
	size_t end = text.len > closing ? text.len - closing : 0; /* of the positions to test */

#ifdef SC_SCAN_VECTOR
	for (; end > from && end >= 64; end -= 64) {
		const char *p = text.data + end - 64;

		if (sc_vector_bits(mentions(p, name) | mentions(p + 16, name) |
				   mentions(p + 32, name) | mentions(p + 48, name)))
			break;
	}
	for (; end > from && end >= 16; end -= 16) {
		unsigned found = sc_vector_bits(mentions(text.data + end - 16, name));

		if (found) {
			size_t at = end - 16 + (size_t)(31 - __builtin_clz(found));

			return at > from ? at : from;
		}
	}
#endif
	for (; end > from; end--) {
		const char *p = text.data + end - 1;

		if (p[0] == '"' && p[1] == name.data[0] && p[closing] == '"')
			return end - 1;
	}
	return from;
}

const char *sc_fast_horizon(const struct sc_fast_program *p, struct sc_span text)
{
	const char *escape = memrchr(text.data, '\\', text.len); /* it can spell any key */
	size_t at = escape ? (size_t)(escape - text.data) : 0;

	/* Inner keys come later in the text, and shorten the search for the others. */
	for (size_t i = p->need_count - 1; i > 0; i--)
		at = last_mention(text, at, p->needs[i].name);
	return text.data + at;
}
