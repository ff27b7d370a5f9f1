// Package formula computes one number from several, in the arithmetic part of the language of expr-lang/expr.
//
// It refuses everything else that the language has, so a formula takes a bounded time and yields nothing but a number.
// It knows neither metrics nor where the numbers come from.
package formula

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/file"
	"github.com/expr-lang/expr/parser"
	"github.com/expr-lang/expr/vm"
)

// The limits of a formula.
const (
	MaxInputs = 10
	MaxNodes  = 200
	MaxBytes  = 1000
)

// Formula is a compiled formula. It is safe for concurrent use.
type Formula struct {
	program *vm.Program
	inputs  []string
}

// Compile checks a formula that must use each of the inputs, and no other name. Its errors are for people.
func Compile(text string, inputs []string) (*Formula, error) {
	if len(text) > MaxBytes {
		return nil, fmt.Errorf("has %d bytes, and may have %d", len(text), MaxBytes)
	}
	tree, err := parser.Parse(text)
	if err != nil {
		return nil, withColumn(err)
	}
	c := checker{source: tree.Source, inputs: inputs}
	if err := c.check(tree.Node); err != nil {
		return nil, withColumn(err)
	}
	env := map[string]any{}
	for _, name := range inputs {
		if !slices.Contains(c.used, name) {
			return nil, fmt.Errorf("does not use the input %.80q: use it, or remove it", name)
		}
		env[name] = 0.0
	}
	program, err := expr.Compile(text, expr.Env(env), expr.Patch(floats{}), expr.Optimize(false))
	if err != nil {
		return nil, withColumn(err)
	}
	return &Formula{program: program, inputs: inputs}, nil
}

// withColumn puts an error of the library on one line.
func withColumn(err error) error {
	located, ok := errors.AsType[*file.Error](err)
	switch {
	case !ok:
		return err
	case located.Line > 1:
		return fmt.Errorf("line %d, column %d: %s", located.Line, located.Column+1, located.Message)
	}
	return fmt.Errorf("column %d: %s", located.Column+1, located.Message)
}

// Evaluate returns the result for one value of each input, in the order that Compile got. A condition yields 1 or 0.
// isFinite is false if there is no usable result, as after a division by 0.
func (f *Formula) Evaluate(values []float64) (result float64, isFinite bool) {
	env := make(map[string]any, len(values))
	for n, name := range f.inputs {
		env[name] = values[n]
	}
	output, err := expr.Run(f.program, env)
	switch {
	case err != nil:
		return math.NaN(), false
	case output == true:
		return 1, true
	case output == false:
		return 0, true
	}
	result, isNumber := output.(float64)
	return result, isNumber && !math.IsNaN(result) && !math.IsInf(result, 0)
}
