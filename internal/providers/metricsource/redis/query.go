package redis

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// keyTypes maps the commands of queries to the types that they read.
var keyTypes = map[string]string{"LLEN": "list", "ZCARD": "sorted set", "SCARD": "set", "HLEN": "hash", "XLEN": "stream"}

// termPattern matches a command, a quoted or a plain key, and a plus sign or the end.
var termPattern = regexp.MustCompile(`^\s*(\w+)\s+(?:"((?:[^"\\]|\\.)+)"|([^\s"'\\]+))\s*(\+|$)`)

type term struct{ command, key string }

// parse reads a query such as `LLEN jobs + LLEN "celery\x06\x163"`.
func parse(query string) (terms []term, err error) {
	for hasMore := true; hasMore; {
		if words := strings.Fields(query); len(words) > 0 && keyTypes[strings.ToUpper(words[0])] == "" {
			return nil, fmt.Errorf("command %q is not one of LLEN, ZCARD, SCARD, HLEN and XLEN", words[0])
		}
		match := termPattern.FindStringSubmatch(query)
		if match == nil {
			return nil, fmt.Errorf(`expected a command and one key at %q, as in: LLEN jobs + ZCARD "a b\x06"`, query)
		}
		key, err := strconv.Unquote(`"` + match[2] + match[3] + `"`)
		if err != nil {
			return nil, fmt.Errorf(`key "%s" has an invalid escape: write a byte as \x06, and a backslash as \\`, match[2])
		}
		terms = append(terms, term{strings.ToUpper(match[1]), key})
		query, hasMore = query[len(match[0]):], match[4] == "+"
	}
	return terms, nil
}
