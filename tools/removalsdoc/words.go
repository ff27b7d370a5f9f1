package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// words is the content of words.yaml.
type words struct {
	Actions, Holds []term
	Topics         []topic
	Unlisted       map[string]string // why a cause has no row, by its constant
}

// term is an action or a hold.
type term struct{ Constant, Word, Meaning string }

// topic is one table of the page.
type topic struct {
	Title  string
	Causes []cause
	Notes  string
}

// cause is one row of a table.
type cause struct {
	Constant string
	When     string // what the user did, set or saw
	Prints   string // a part of the message that AS has for it; may be empty
}

var placeholder = regexp.MustCompile(`\{[^}]*\}`)

func (c cause) label() string {
	if c.Prints == "" {
		return c.When
	}
	return fmt.Sprintf(`%s: *"%s"*`, c.When, placeholder.ReplaceAllString(c.Prints, "…"))
}

// readWords fails unless the file describes exactly what the code has.
func readWords(text string, code source) (words, error) {
	var w words
	if err := yaml.Unmarshal([]byte(text), &w); err != nil {
		return w, err
	}
	return w, errors.Join(checkTerms(w.Actions, code.actions), checkTerms(w.Holds, code.holds), checkCauses(w, code))
}

func checkTerms(terms []term, constants []string) error {
	describes := func(t term, constant string) bool { return t.Constant == constant && t.Word != "" && t.Meaning != "" }
	if !slices.EqualFunc(terms, constants, describes) {
		return fmt.Errorf("give a word and a meaning to each of %s, in this order", strings.Join(constants, ", "))
	}
	return nil
}

func checkCauses(w words, code source) error {
	var faults []error
	entries := map[string]int{}
	for constant, why := range w.Unlisted {
		if why != "" {
			entries[constant]++
		}
	}
	for _, t := range w.Topics {
		for _, c := range t.Causes {
			entries[c.Constant]++
			if c.When == "" {
				faults = append(faults, fmt.Errorf("the cause %s does not say what a user did or saw", c.Constant))
			}
			if !strings.Contains(code.messages, c.Prints) {
				faults = append(faults, fmt.Errorf("the cause %s quotes %q, which no message of package note has", c.Constant, c.Prints))
			}
		}
	}
	for _, constant := range code.causes {
		if entries[constant] != 1 {
			faults = append(faults, fmt.Errorf("the cause %s needs one row in users' words, or a reason under `unlisted`", constant))
		}
		delete(entries, constant)
	}
	for constant := range entries {
		faults = append(faults, fmt.Errorf("package disruption has no cause %s", constant))
	}
	return errors.Join(faults...)
}
