package formula

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

var abc = []string{"a", "b", "c"}

// compileUsed compiles a formula with those of the inputs a, b and c that it has.
func compileUsed(text string) (*Formula, error) {
	var used []string
	for _, name := range abc {
		if regexp.MustCompile(`\b` + name + `\b`).MatchString(text) {
			used = append(used, name)
		}
	}
	return Compile(text, used)
}

func valuesFor(f *Formula, all map[string]float64) (values []float64) {
	for _, name := range f.inputs {
		values = append(values, all[name])
	}
	return values
}

func TestWhatFormulasYield(t *testing.T) {
	for text, want := range map[string]string{
		"c > 80 ? min(a, b * 20) : a":    "40",
		"c > 95 ? min(a, b * 20) : a":    "500",
		"a / 1000":                       "0.5",
		"7 / 2 + b ** 3 - b ^ 2":         "7.5",
		"a > 70 and b > 0.5":             "1",
		"not (a > 70) or !(b == 2)":      "0",
		"(a > 1) + (b > 1) + (c > 99)":   "2",
		"b > 1 ? a > 1 : 5":              "1",
		"1 < b < 3":                      "1",
		"ceil(c / 10) + floor(-c / 10)":  "0",
		"abs(b - a) + max(a, b, c)":      "998",
		"9223372036854775807 + 1 > b":    "1",
		"a // the queue\n  / b":          "250",
		"a / (b - 2)":                    "no data",
		"(b - 2) / (b - 2)":              "no data",
		"a ** a":                         "no data",
		"b" + strings.Repeat(" + b", 99): "200",
	} {
		f, err := compileUsed(text)
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		got := "no data"
		if result, ok := f.Evaluate(valuesFor(f, map[string]float64{"a": 500, "b": 2, "c": 93})); ok {
			got = fmt.Sprint(result)
		}
		if got != want {
			t.Errorf("%s is %s, want %s", text, got, want)
		}
	}
}

func TestRefusalsNameTheColumn(t *testing.T) {
	shared := "a"
	for range 30 {
		shared = "1 < (" + shared + ") < 2" // a walk of this tree would take a billion steps
	}
	for text, want := range map[string]string{
		"a +":                           "column 3: unexpected token EOF",
		"(a":                            "column 2: unexpected token EOF",
		"a + x":                         "column 5: x is no input; the inputs are a",
		"a +\n x":                       "line 2, column 2: x is no input",
		`a + "1"`:                       "column 5: this is not allowed",
		"a + true":                      "column 5: this is not allowed",
		"a + len(1..9)":                 "column 5: len is not allowed",
		"a + sqrt(2)":                   "column 5: sqrt is not allowed",
		"a..9":                          "column 2: .. is not allowed",
		"a % 2":                         "column 3: % is not allowed",
		"a ?? 0":                        "column 3: ?? is not allowed",
		"a in [1]":                      "column 3: in is not allowed",
		"a | abs()":                     "column 5: a pipe is not allowed",
		"a.b":                           "column 3: this is not allowed",
		"a; a":                          "column 1: this is not allowed",
		"let x = a; x":                  "column 5: this is not allowed",
		"$env":                          "column 1: $env is no input",
		"a ?: 1":                        "column 1: write a choice as CONDITION ? A : B",
		"if a > 1 { 1 } else { 2 }":     "column 6: write a choice as CONDITION ? A : B",
		"a ? 1 : 2":                     "column 1: non-bool expression",
		"a and a > 1":                   "column 3: invalid operation: and",
		"abs(a, a)":                     "column 1: invalid number of arguments",
		"a + min()":                     "column 5: not enough arguments",
		"a * 1e999":                     "invalid float literal",
		"5":                             `does not use the input "a"`,
		"a" + strings.Repeat("+a", 100): "more than 200 nodes",
		shared:                          "more than 200 nodes",
		strings.Repeat("(", 1001):       "has 1001 bytes, and may have 1000",
	} {
		if _, err := Compile(text, []string{"a"}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.40q: got %v, want %s", text, err, want)
		}
	}
}

// term is a formula with the value that it must have, and its number of nodes.
type term struct {
	text  string
	value float64
	nodes int
}

func truth(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

func drawNumber(t *rapid.T, inputs map[string]float64, depth int) term {
	kind := rapid.IntRange(0, 10).Draw(t, "kind")
	if depth == 0 || kind == 0 {
		if name := rapid.SampledFrom([]string{"a", "b", "c", ""}).Draw(t, "name"); name != "" {
			return term{name, inputs[name], 1}
		}
		n := rapid.IntRange(0, math.MaxInt).Draw(t, "number")
		return term{fmt.Sprint(n), float64(n), 1}
	}
	x, y := drawNumber(t, inputs, depth-1), drawNumber(t, inputs, depth-1)
	both := func(format string, value float64) term {
		return term{fmt.Sprintf(format, x.text, y.text), value, x.nodes + y.nodes + 1}
	}
	switch {
	case kind == 1:
		return both("(%s + %s)", x.value+y.value)
	case kind == 2:
		return both("(%s - %s)", x.value-y.value)
	case kind == 3:
		return both("(%s * %s)", x.value*y.value)
	case kind == 4:
		return both("(%s / %s)", x.value/y.value)
	case kind == 5 && x.value != y.value && !math.IsNaN(x.value-y.value): // Go has rules of its own for NaN and -0
		return both("min(%s, %s)", min(x.value, y.value))
	case kind == 6:
		return both("(%s <= %s)", truth(x.value <= y.value))
	case kind == 7:
		return term{"floor(" + x.text + ")", math.Floor(x.value), x.nodes + 1}
	case kind == 8:
		choice := both("(a > b or not (c < 1) ? %s : %s)", y.value)
		if inputs["a"] > inputs["b"] || inputs["c"] >= 1 {
			choice.value = x.value
		}
		choice.nodes += 8
		return choice
	}
	return both("(%s != %s)", truth(x.value != y.value))
}

func TestAFormulaYieldsItsArithmeticOrIsTooLarge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		inputs := map[string]float64{}
		for _, name := range abc {
			inputs[name] = rapid.OneOf(rapid.Float64Range(-100, 100), rapid.Just(0.0), rapid.Float64()).Draw(t, name)
		}
		want := drawNumber(t, inputs, rapid.IntRange(0, 7).Draw(t, "depth"))
		f, err := compileUsed(want.text)
		if isTooLarge := want.nodes > MaxNodes || len(want.text) > MaxBytes; isTooLarge != (err != nil) {
			t.Fatalf("%s has %d nodes and %d bytes: %v", want.text, want.nodes, len(want.text), err)
		}
		if err != nil {
			return
		}
		got, ok := f.Evaluate(valuesFor(f, inputs))
		if isFinite := !math.IsNaN(want.value) && !math.IsInf(want.value, 0); ok != isFinite || ok && got != want.value {
			t.Fatalf("%s is %v, %t; want %v", want.text, got, ok, want.value)
		}
	})
}

var clearRefusal = regexp.MustCompile(`^((line \d+, )?column \d+: .|has \d+ bytes)`)

// checkAnyText fails unless the text gets a clear refusal, or compiles to a program that yields a number or a condition.
func checkAnyText(t interface{ Fatalf(string, ...any) }, text string) {
	f, err := compileUsed(text)
	if err != nil {
		if !clearRefusal.MatchString(err.Error()) && !strings.HasPrefix(err.Error(), "does not use") {
			t.Fatalf("%q: %v", text, err)
		}
		return
	}
	result, ok := f.Evaluate(valuesFor(f, map[string]float64{"a": 3, "b": 0, "c": -1.5}))
	if ok == (math.IsNaN(result) || math.IsInf(result, 0)) {
		t.Fatalf("%q is %v, %t", text, result, ok)
	}
}

func TestAnySequenceOfWordsIsRefusedClearlyOrIsANumber(t *testing.T) {
	words := strings.Fields(`a a b c 1 0.5 + - * / ** % < == ( ( ) ) , ? : ?: and not in min( abs( len( "x" [ ] { } . .. | ; nil if else let # ::`)
	rapid.Check(t, func(t *rapid.T) {
		checkAnyText(t, strings.Join(rapid.SliceOfN(rapid.SampledFrom(words), 0, 9).Draw(t, "words"), " "))
	})
}

func FuzzCompile(f *testing.F) {
	for _, seed := range []string{"c > 80 ? min(a, b * 20) : a", "a > 70 and not (b < 0.5)", "1 < a < 0x10", `map(1..a, {#})["x"]`, "a /* b */ ** -c"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) { checkAnyText(t, text) })
}

func TestACacheTellsInputsApart(t *testing.T) {
	var cache Cache
	first, _ := cache.Compile("a - b", []string{"a", "b"})
	if again, _ := cache.Compile("a - b", []string{"a", "b"}); again != first {
		t.Error("the formula was compiled again")
	}
	swapped, _ := cache.Compile("a - b", []string{"b", "a"})
	if got, _ := swapped.Evaluate([]float64{1, 3}); got != 2 {
		t.Errorf("got %v, want 2", got)
	}
}
