package aws

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/file"
	"github.com/expr-lang/expr/parser"

	"github.com/asctl/as/internal/autoscaling/formula"
	"github.com/asctl/as/internal/rpc/dialects"
)

// This file translates an expression of CloudWatch metric math into a formula of AS. The syntax is the same apart from AND and
// OR, so the parser of formulas reads it, and each node of the tree is printed again, in parentheses.

// mathMaxBytes is the limit of CloudWatch for an expression.
const mathMaxBytes = 2048

var (
	mathArithmetic = []string{"+", "-", "*", "/", "^"}
	mathComparison = []string{"<", "<=", ">", ">=", "==", "!="}
	mathLogic      = []string{"&&", "||"}
	mathAnd        = regexp.MustCompile(`\bAND\b`)
	mathOr         = regexp.MustCompile(`\bOR\b`)
)

// mathExpression translates the expression of one query.
type mathExpression struct {
	*mathTranslation
	member string
}

func (e mathExpression) translate(text string) (string, error) {
	if len(text) > mathMaxBytes {
		return "", dialects.Refuse(e.member, "must have at most %d bytes", mathMaxBytes)
	}
	text = mathAnd.ReplaceAllString(mathOr.ReplaceAllString(text, "||"), "&& ") // the columns stay
	tree, err := parser.Parse(text)
	if located, ok := errors.AsType[*file.Error](err); ok {
		return "", e.refuse(located.Location, "%.200s", located.Message)
	}
	if err != nil {
		return "", dialects.Refuse(e.member, "cannot be read: %.200v", err)
	}
	return e.number(tree.Node)
}

func (e mathExpression) refuse(at file.Location, format string, args ...any) error {
	return dialects.Refuse(e.member, "cannot be translated at character %d: %s", at.From+1, fmt.Sprintf(format, args...))
}

func (e mathExpression) unsupported(node ast.Node, what string) error {
	return e.refuse(node.Location(), "%.80s is not supported; there are + - * / ^, comparisons, AND, OR, IF(CONDITION, A, B), "+
		"ABS, CEIL, FLOOR, and MIN, MAX, SUM and AVG of an array", what)
}

// number returns the formula of a node. The limit also ends the work on expressions that use each other many times.
func (e mathExpression) number(node ast.Node) (string, error) {
	text, err := e.node(node)
	if len(text) > formula.MaxBytes {
		return "", e.refuse(node.Location(), "its formula has more than %d bytes", formula.MaxBytes)
	}
	return text, err
}

// condition returns a formula that is true where a node is not 0.
func (e mathExpression) condition(node ast.Node) (string, error) {
	text, err := e.number(node)
	if n, ok := node.(*ast.BinaryNode); ok && !slices.Contains(mathArithmetic, n.Operator) {
		return text, err
	}
	return "(" + text + " != 0)", err
}

func (e mathExpression) node(node ast.Node) (string, error) {
	switch n := node.(type) {
	case *ast.IntegerNode:
		return fmt.Sprint(n.Value), nil
	case *ast.FloatNode:
		return fmt.Sprint(n.Value), nil
	case *ast.IdentifierNode:
		i := e.indexOf(n.Value)
		if i < 0 {
			return "", e.refuse(n.Location(), "no query has the id %.80s", n.Value)
		}
		return e.query(i)
	case *ast.UnaryNode:
		if n.Operator != "-" {
			return "", e.unsupported(n, n.Operator)
		}
		return mathJoin("(-", "", e.number, n.Node)
	case *ast.BinaryNode:
		switch {
		case slices.Contains(mathLogic, n.Operator):
			return mathJoin("(", " "+n.Operator+" ", e.condition, n.Left, n.Right)
		case slices.Contains(mathArithmetic, n.Operator), slices.Contains(mathComparison, n.Operator):
			return mathJoin("(", " "+n.Operator+" ", e.number, n.Left, n.Right)
		}
		return "", e.unsupported(n, n.Operator)
	case *ast.CallNode:
		return e.call(n.Callee, n.Arguments)
	}
	return "", e.unsupported(node, "this")
}

func (e mathExpression) call(callee ast.Node, arguments []ast.Node) (string, error) {
	name, items := callee.String(), e.array(arguments)
	switch {
	case name == "IF" && len(arguments) == 3:
		test, err := e.condition(arguments[0])
		if err != nil {
			return "", err
		}
		return mathJoin("("+test+" ? ", " : ", e.number, arguments[1:]...)
	case slices.Contains([]string{"ABS", "CEIL", "FLOOR"}, name) && len(arguments) == 1:
		return mathJoin(strings.ToLower(name)+"(", "", e.number, arguments...)
	case len(items) == 0: // of a single metric, the others yield one number for all of its periods
	case name == "MIN", name == "MAX":
		return mathJoin(strings.ToLower(name)+"(", ", ", e.number, items...)
	case name == "SUM":
		return mathJoin("(", " + ", e.number, items...)
	case name == "AVG":
		sum, err := mathJoin("(", " + ", e.number, items...)
		return fmt.Sprintf("(%s / %d)", sum, len(items)), err
	}
	return "", e.unsupported(callee, "this call of "+name)
}

// array returns the items of a sole argument that is an array or METRICS(), and otherwise nothing.
func (e mathExpression) array(arguments []ast.Node) (items []ast.Node) {
	if len(arguments) != 1 {
		return nil
	}
	if n, ok := arguments[0].(*ast.ArrayNode); ok {
		return n.Nodes
	}
	if n, ok := arguments[0].(*ast.CallNode); ok && len(n.Arguments) == 0 && n.Callee.String() == "METRICS" {
		for _, q := range e.queries {
			if q.MetricStat != nil {
				items = append(items, &ast.IdentifierNode{Value: q.Id})
			}
		}
	}
	return items
}

// mathJoin returns the formulas of nodes between an opening and its closing parenthesis.
func mathJoin(opening, separator string, translate func(ast.Node) (string, error), nodes ...ast.Node) (string, error) {
	var parts []string
	for _, node := range nodes {
		part, err := translate(node)
		if err != nil {
			return "", err
		}
		parts = append(parts, part)
	}
	return opening + strings.Join(parts, separator) + ")", nil
}
