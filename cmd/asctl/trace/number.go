package trace

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// Decimals are the values of --decimal.
var Decimals = []string{"point", "comma"}

// gapWords are what exports write for a missing value, in lower case.
var gapWords = []string{"", "-", "null", "nan", "undefined", "none", "na", "n/a", "#n/a"}

func isGap(cell string) bool { return slices.Contains(gapWords, strings.ToLower(cell)) }

// factors are the words with which dashboards shorten numbers. B is not among them: it also stands for bytes.
var factors = map[string]float64{"k": 1e3, "K": 1e3, "M": 1e6, "Mil": 1e6, "G": 1e9, "Bil": 1e9, "Tri": 1e12}

// loadReader reads the column of the load.
type loadReader struct {
	convention[float64]
	// The first load other than a plain 0 sets the unit.
	unit, unitCell string
	unitLine       int
}

func newLoadReader(t *table, o Options) *loadReader {
	l := &loadReader{convention: convention[float64]{
		table: t, column: t.load, flag: "--decimal", all: Decimals, given: o.Decimal, parse: parseLoad, invalid: notANumber,
	}}
	l.cell = func(r row) string {
		if cell := r.cell(t.load); strings.ContainsAny(cell, ".,") {
			return cell
		}
		return ""
	}
	l.usual = func(cell string) string {
		if t.delimiter == ',' && !strings.Contains(cell, ",") { // the form of nearly all programs
			return "point"
		}
		return ""
	}
	return l
}

// read returns the load of a row, or NaN for a gap.
func (l *loadReader) read(r row) (load float64, err error) {
	cell := r.cell(l.column)
	load, ok := parseLoad(cell, "point")
	switch {
	case l.cell(r) != "":
		if load, err = l.convention.read(r); err != nil {
			return 0, err
		}
	case !ok && isGap(cell):
		return math.NaN(), nil
	case !ok:
		return 0, l.table.errorAt(r.line, l.column, "%s", notANumber(cell))
	}
	_, _, unit := splitUnit(cell)
	switch {
	case load < 0:
		return 0, l.table.errorAt(r.line, l.column, "the load %s is negative: leave the cell empty if it is unknown", quote(cell))
	case load == 0 && unit == "":
		return 0, nil
	case l.unitLine == 0:
		l.unit, l.unitCell, l.unitLine = unit, cell, r.line
	case unit != l.unit: // 950 B and 1.2 kB
		return 0, l.table.errorAt(r.line, l.column, "%s has another unit than %s in line %d: "+
			`write plain numbers (in Grafana, turn off "Formatted data")`, quote(cell), quote(l.unitCell), l.unitLine)
	}
	return load, nil
}

func notANumber(cell string) string {
	return quote(cell) + " is not a number: leave the cell empty if the load is unknown"
}

func isNumber(cell string) bool {
	return slices.ContainsFunc(Decimals, func(decimal string) bool {
		_, ok := parseLoad(cell, decimal)
		return ok
	})
}

// splitUnit splits a cell after its last digit.
func splitUnit(cell string) (number string, factor float64, unit string) {
	end := strings.LastIndexAny(cell, "0123456789") + 1
	unit = strings.TrimSpace(cell[end:])
	if word, rest, _ := strings.Cut(unit, " "); factors[word] != 0 {
		return cell[:end], factors[word], rest
	}
	return cell[:end], 1, unit
}

// parseLoad reads a finite number with a decimal mark. It may have thousands separators, an exponent and a unit.
func parseLoad(cell, decimal string) (float64, bool) {
	mark, thousands := ".", ","
	if decimal == "comma" {
		mark, thousands = ",", "."
	}
	number, factor, unit := splitUnit(cell)
	if strings.ContainsFunc(unit, func(r rune) bool { return !unicode.IsLetter(r) && !strings.ContainsRune("%/ ", r) }) {
		return 0, false
	}
	whole, fraction, hasMark := strings.Cut(number, mark)
	for _, separator := range []string{thousands, " ", "\u00a0", "\u202f", "'", "’"} {
		if strings.Contains(whole, separator) {
			groups := strings.Split(whole, separator)
			lead := strings.TrimLeft(groups[0], "+-")
			if lead == "" || len(lead) > 3 || lead[0] == '0' || slices.ContainsFunc(groups[1:], isNoGroup) {
				return 0, false
			}
			whole = strings.Join(groups, "")
			break
		}
	}
	if strings.Contains(whole, ".") || strings.ContainsAny(number, "_xX") { // the last are Go's own syntax
		return 0, false
	}
	if hasMark {
		whole += "." + fraction
	}
	value, err := strconv.ParseFloat(whole, 64)
	return value * factor, err == nil && !math.IsInf(value*factor, 0)
}

func isNoGroup(s string) bool { return len(s) != 3 || !isDigits(s) }

func isDigits(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return r < '0' || r > '9' })
}
