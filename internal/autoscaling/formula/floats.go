package formula

import (
	"slices"

	"github.com/expr-lang/expr/ast"
)

// floats rewrites a checked tree so that every number is a float64. Integers would overflow, and the library does not
// compute with conditions.
type floats struct{}

// Visit implements ast.Visitor.
func (floats) Visit(node *ast.Node) {
	switch n := (*node).(type) {
	case *ast.IntegerNode:
		ast.Patch(node, &ast.FloatNode{Value: float64(n.Value)})
	case *ast.UnaryNode:
		if !slices.Contains(logic, n.Operator) {
			toNumber(&n.Node)
		}
	case *ast.BinaryNode:
		if !slices.Contains(logic, n.Operator) {
			toNumber(&n.Left)
			toNumber(&n.Right)
		}
	case *ast.BuiltinNode:
		for i := range n.Arguments {
			toNumber(&n.Arguments[i])
		}
	case *ast.ConditionalNode:
		toNumber(&n.Exp1)
		toNumber(&n.Exp2)
	}
}

// toNumber replaces a condition by a choice between 1 and 0.
func toNumber(node *ast.Node) {
	operator := ""
	switch n := (*node).(type) {
	case *ast.UnaryNode:
		operator = n.Operator
	case *ast.BinaryNode:
		operator = n.Operator
	}
	if slices.Contains(logic, operator) || slices.Contains(comparisons, operator) {
		ast.Patch(node, &ast.ConditionalNode{Ternary: true, Cond: *node, Exp1: &ast.FloatNode{Value: 1}, Exp2: &ast.FloatNode{}})
	}
}
