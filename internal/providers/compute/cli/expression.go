package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/itchyny/gojq"
)

// Bounds of one evaluation, since an expression can loop.
const (
	maxValues         = 64
	maxEvaluationTime = 10 * time.Second
)

// maxNesting bounds the brackets of an expression, whose compilation has no timeout.
const maxNesting = 100

// variables are the values of an expression's variables, by their names with the $. They have the types of decoded JSON.
type variables = map[string]any

// expression is a jq expression of the file.
type expression struct {
	place     string // its key, such as create.args
	code      *gojq.Code
	variables []string // those that it uses
}

func compile(place, text string, offered []string, env map[string]string) (*expression, error) {
	if nesting(text) > maxNesting {
		return nil, fmt.Errorf("has more than %d levels of brackets", maxNesting)
	}
	query, err := gojq.Parse(text)
	if err != nil {
		return nil, err
	}
	environ := gojq.WithEnvironLoader(func() (pairs []string) {
		for name, value := range env {
			pairs = append(pairs, name+"="+value)
		}
		return pairs
	})
	e := &expression{place: place}
	for n, name := range offered {
		// The expression uses a variable if it does not compile without it.
		others := slices.Concat(offered[:n], offered[n+1:])
		if _, err := gojq.Compile(query, gojq.WithVariables(others)); err != nil {
			e.variables = append(e.variables, name)
		}
	}
	e.code, err = gojq.Compile(query, gojq.WithVariables(e.variables), environ)
	if err != nil {
		return nil, fmt.Errorf("%w (its variables are %s)", err, strings.Join(slices.Concat(offered, []string{"$ENV"}), ", "))
	}
	return e, nil
}

func nesting(text string) (deepest int) {
	depth := 0
	for _, character := range text {
		switch character {
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			depth = max(0, depth-1)
		}
		deepest = max(deepest, depth)
	}
	return deepest
}

// uses reports whether the expression, which may be nil, has the variable.
func (e *expression) uses(variable string) bool {
	return e != nil && slices.Contains(e.variables, variable)
}

// all returns the values that the expression yields.
func (e *expression) all(ctx context.Context, input any, v variables) ([]any, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), maxEvaluationTime) // the end of a call is no fault of the file
	defer cancel()
	var arguments, values []any
	for _, name := range e.variables {
		arguments = append(arguments, v[name])
	}
	results := e.code.RunWithContext(ctx, input, arguments...)
	for len(values) <= maxValues {
		value, ok := results.Next()
		if !ok {
			return values, nil
		}
		if err, failed := value.(error); failed {
			return nil, fmt.Errorf("%s: %w", e.place, err)
		}
		values = append(values, value)
	}
	return nil, fmt.Errorf("%s yields more than %d values", e.place, maxValues)
}

// one returns the only value that the expression yields.
func (e *expression) one(ctx context.Context, input any, v variables) (any, error) {
	values, err := e.all(ctx, input, v)
	if err != nil {
		return nil, err
	}
	if len(values) != 1 {
		return nil, fmt.Errorf("%s yields %d values, and must yield one", e.place, len(values))
	}
	return values[0], nil
}

// word returns a text or a number as text.
func word(value any) (string, bool) {
	switch gojq.TypeOf(value) {
	case "string":
		return value.(string), true
	case "number":
		encoded, err := gojq.Marshal(value)
		return string(encoded), err == nil
	}
	return "", false
}
