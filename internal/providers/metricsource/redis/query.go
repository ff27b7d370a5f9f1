package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// keyTypes maps the commands of queries to the types that they read. ZDUE and HSUM are not commands of Redis.
var keyTypes = map[string]string{
	"LLEN": "list", "ZCARD": "sorted set", "SCARD": "set", "HLEN": "hash", "XLEN": "stream",
	"ZDUE": "sorted set", "HSUM": "set of the keys of hashes", "GET": "string",
}

// maxHashes bounds the work of one HSUM.
const maxHashes = 10_000

// termPattern matches a command, a quoted or a plain key, and a plus sign or the end.
var termPattern = regexp.MustCompile(`^\s*(\w+)\s+(?:"((?:[^"\\]|\\.)+)"|([^\s"'\\]+))\s*(\+|$)`)

// argumentPattern is for a term with an argument behind its key.
var argumentPattern = regexp.MustCompile(`^\s*((?i:ZDUE|HSUM))\s+(?:"((?:[^"\\]|\\.)+)"|([^\s"'\\+]+))\s+([\w.:-]+)\s*(\+|$)`)

type term struct {
	command, key string
	// field is what HSUM adds up.
	field string
	// perSecond is by how much the scores of ZDUE grow in a second.
	perSecond uint64
}

// parse reads a query such as `LLEN jobs + LLEN "celery\x06\x163"`.
func parse(query string) (terms []term, err error) {
	for hasMore := true; hasMore; {
		if words := strings.Fields(query); len(words) > 0 && keyTypes[strings.ToUpper(words[0])] == "" {
			return nil, fmt.Errorf("command %q is not one of LLEN, ZCARD, SCARD, HLEN, XLEN, ZDUE, HSUM and GET", words[0])
		}
		argument := ""
		match := argumentPattern.FindStringSubmatch(query)
		if match != nil {
			argument = match[4]
		} else {
			match = termPattern.FindStringSubmatch(query)
		}
		if match == nil {
			return nil, fmt.Errorf(`expected a command and one key at %q, as in: LLEN jobs + ZCARD "a b\x06"`, query)
		}
		key, err := strconv.Unquote(`"` + match[2] + match[3] + `"`)
		if err != nil {
			return nil, fmt.Errorf(`key "%s" has an invalid escape: write a byte as \x06, and a backslash as \\`, match[2])
		}
		t, err := newTerm(strings.ToUpper(match[1]), key, argument)
		if err != nil {
			return nil, err
		}
		terms = append(terms, t)
		query, hasMore = query[len(match[0]):], match[len(match)-1] == "+"
	}
	return terms, nil
}

func newTerm(command, key, argument string) (t term, err error) {
	t = term{command: command, key: key}
	switch command {
	case "HSUM":
		t.field = argument
		if argument == "" {
			return t, errors.New("HSUM needs a set and a field, as in: HSUM processes busy")
		}
	case "ZDUE":
		t.perSecond, err = strconv.ParseUint(cmp.Or(argument, "1"), 10, 64)
		if err != nil || t.perSecond == 0 {
			return t, fmt.Errorf("ZDUE takes the scores' units in a second, such as 1000 for milliseconds, and not %q", argument)
		}
	}
	return t, nil
}

// ask sends the first command of each term in one write. Redis runs these in a row, so a task that moves from one key to
// another counts once. MULTI would need a further right of a restricted user.
func ask(ctx context.Context, client *redis.Client, terms []term) (replies []*redis.Cmd) {
	pipeline := client.Pipeline()
	for _, t := range terms {
		replies = append(replies, pipeline.Do(ctx, t.request()...))
	}
	_, err := pipeline.Exec(ctx)
	for _, reply := range replies {
		if reply.Err() == nil && reply.Val() == nil { // as after a refused password
			reply.SetErr(err)
		}
	}
	return replies
}

func (t term) request() []any {
	switch t.command {
	case "ZDUE":
		now := float64(time.Now().UnixMilli()) / 1000
		return []any{"ZCOUNT", t.key, "-inf", now * float64(t.perSecond)}
	case "HSUM":
		return []any{"SRANDMEMBER", t.key, maxHashes + 1}
	}
	return []any{t.command, t.key}
}

// count returns the value of the term, given the reply to its request.
func (t term) count(ctx context.Context, client *redis.Client, reply *redis.Cmd) (int64, error) {
	switch t.command {
	case "HSUM":
		return t.sumOfHashes(ctx, client, reply)
	case "GET":
		return countIn(reply)
	}
	return reply.Int64()
}

// countIn returns the number in a string; 0 if the key is missing. Its error does not quote the string.
func countIn(reply *redis.Cmd) (int64, error) {
	text, err := reply.Text()
	if errors.Is(err, redis.Nil) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	n, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		return 0, errors.New("the value is not a count")
	}
	return int64(n), nil
}

// countsAll reports whether a count of 0 means that the key is empty.
func (t term) countsAll() bool { return !slices.Contains([]string{"ZDUE", "HSUM", "GET"}, t.command) }

// sumOfHashes counts a missing hash as 0: that of a dead process expires, while the set keeps its name.
func (t term) sumOfHashes(ctx context.Context, client *redis.Client, members *redis.Cmd) (sum int64, _ error) {
	keys, err := members.StringSlice()
	if err != nil {
		return 0, err
	}
	if len(keys) > maxHashes {
		return 0, fmt.Errorf("the set has more than %d members", maxHashes)
	}
	pipeline := client.Pipeline()
	var replies []*redis.SliceCmd
	for _, key := range keys {
		replies = append(replies, pipeline.HMGet(ctx, key, t.field))
	}
	if _, err := pipeline.Exec(ctx); err != nil {
		return 0, err
	}
	for _, reply := range replies {
		for _, value := range reply.Val() {
			text, _ := value.(string)
			n, err := strconv.ParseUint(cmp.Or(text, "0"), 10, 32)
			if err != nil {
				return 0, fmt.Errorf("the field %s of a hash is not a count", t.field)
			}
			sum += int64(n)
		}
	}
	return sum, nil
}
