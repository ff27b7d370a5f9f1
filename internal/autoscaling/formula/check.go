package formula

import (
	"fmt"
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/file"
)

var (
	arithmetic  = []string{"+", "-", "*", "/", "**", "^"}
	comparisons = []string{"<", "<=", ">", ">=", "==", "!="}
	logic       = []string{"and", "or", "not", "&&", "||", "!"}
	operators   = slices.Concat(arithmetic, comparisons, logic)
	functions   = []string{"min", "max", "abs", "ceil", "floor"}
)

// checker refuses the nodes that a formula must not have.
type checker struct {
	source file.Source
	inputs []string
	used   []string
	// nodes counts visits. The parser shares the middle of a < b < c, so its own count does not bound the work.
	nodes int
}

func (c *checker) check(node ast.Node) error {
	c.nodes++
	if c.nodes > MaxNodes {
		return c.errorAt(node, "the formula has more than %d nodes, which are its numbers, names and operations", MaxNodes)
	}
	operands, err := c.operands(node)
	if err != nil {
		return err
	}
	for _, operand := range operands {
		if err := c.check(operand); err != nil {
			return err
		}
	}
	return nil
}

// operands returns the children of a node that is allowed.
func (c *checker) operands(node ast.Node) ([]ast.Node, error) {
	switch n := node.(type) {
	case *ast.IntegerNode, *ast.FloatNode:
		return nil, nil
	case *ast.IdentifierNode:
		if !slices.Contains(c.inputs, n.Value) {
			return nil, c.errorAt(n, "%.80s is no input; the inputs are %s", n.Value, strings.Join(c.inputs, ", "))
		}
		c.used = append(c.used, n.Value)
		return nil, nil
	case *ast.UnaryNode:
		return []ast.Node{n.Node}, c.allow(n, n.Operator, operators)
	case *ast.BinaryNode:
		return []ast.Node{n.Left, n.Right}, c.allow(n, n.Operator, operators)
	case *ast.BuiltinNode:
		if len(n.Arguments) > 0 && n.Arguments[0].Location().From < n.Location().From {
			return nil, c.refuse(n, "a pipe")
		}
		return n.Arguments, c.allow(n, n.Name, functions)
	case *ast.CallNode:
		return nil, c.refuse(n, n.Callee.String())
	case *ast.ConditionalNode:
		if !n.Ternary || n.Cond == n.Exp1 {
			return nil, c.errorAt(n.Cond, "write a choice as CONDITION ? A : B")
		}
		return []ast.Node{n.Cond, n.Exp1, n.Exp2}, nil
	}
	return nil, c.refuse(node, "this")
}

func (c *checker) allow(node ast.Node, word string, allowed []string) error {
	if slices.Contains(allowed, word) {
		return nil
	}
	return c.refuse(node, word)
}

func (c *checker) refuse(node ast.Node, what string) error {
	return c.errorAt(node, "%.80s is not allowed; a formula has numbers, inputs, + - * / **, comparisons, and, or, not, ? :, %s",
		what, strings.Join(functions, ", "))
}

func (c *checker) errorAt(node ast.Node, format string, args ...any) error {
	err := &file.Error{Location: node.Location(), Message: fmt.Sprintf(format, args...)}
	return err.Bind(c.source)
}
