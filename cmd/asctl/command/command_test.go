package command

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/resource"
)

// The service advises commands, which the golden files of package explain contain. Each must be a command of asctl with
// flags that it has.
func TestAdviceOfTheDoctorCanBeTyped(t *testing.T) {
	seen := 0
	files, _ := filepath.Glob("../../../internal/explain/testdata/*.txt")
	for _, file := range files {
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(b)) {
			command, is := strings.CutPrefix(strings.TrimSpace(line), "command: asctl ")
			if !is {
				continue
			}
			seen++
			// The reader replaces these words by numbers.
			command = strings.NewReplacer("@VERSION", "@3", " MAX", " 3").Replace(command)
			words, err := resource.SplitWords(command)
			if err != nil {
				t.Fatal(err)
			}
			if err := typed(New(&app.App{Env: func(string) string { return "" }}), words); err != nil {
				t.Errorf("asctl %s: %v", command, err)
			}
		}
	}
	if seen < 10 {
		t.Errorf("only %d commands are advised", seen)
	}
}

// typed checks that the words are a command with its flags and arguments.
func typed(root *cobra.Command, words []string) error {
	c, rest, err := root.Find(words)
	if err != nil {
		return err
	}
	if err := c.ParseFlags(rest); err != nil {
		return err
	}
	if c.Args != nil {
		return c.Args(c, c.Flags().Args())
	}
	return c.ValidateArgs(c.Flags().Args())
}

func TestEveryCommandHasASentenceAndExamplesThatCanBeTyped(t *testing.T) {
	a := &app.App{Env: func(string) string { return "" }}
	for _, path := range leaves(New(a)) {
		c, _, _ := New(a).Find(path)
		if c.Short == "" || strings.HasSuffix(c.Short, ".") || strings.ToUpper(c.Short[:1]) != c.Short[:1] {
			t.Errorf("asctl %s: %q is not a sentence without a period", strings.Join(path, " "), c.Short)
		}
		if c.Example == "" {
			t.Errorf("asctl %s has no example", strings.Join(path, " "))
		}
		for line := range strings.Lines(c.Example) {
			words, err := resource.SplitWords(line)
			if err != nil {
				t.Fatal(err)
			}
			words = words[1:]
			if err := typed(New(a), protectNegatives(New(a), words)); err != nil || !slices.Equal(words[:len(path)], path) {
				t.Errorf("example %q of %v: %v", line, path, err)
			}
		}
	}
}

// leaves returns the words of each command that has none below it.
func leaves(c *cobra.Command) [][]string {
	if !c.HasSubCommands() {
		return [][]string{strings.Fields(c.CommandPath())[1:]}
	}
	var found [][]string
	for _, below := range c.Commands() {
		found = append(found, leaves(below)...)
	}
	return found
}

func TestNegativeNumbersAreArgumentsOfTwoVerbsOnly(t *testing.T) {
	root := New(&app.App{Env: func(string) string { return "" }})
	for line, want := range map[string]string{
		"group adjust web -2":                     "group adjust web -- -2",
		"group adjust web -10% --wait":            "group adjust web --wait -- -10%",
		"group adjust web --wait -2":              "group adjust web --wait -- -2",
		"group adjust web --timeout=5s -2":        "group adjust web --timeout=5s -- -2",
		"group adjust --request-id -2 web -3":     "group adjust --request-id -2 web -- -3",
		"-n x group adjust web --adjustment -2":   "-n x group adjust web --adjustment -2",
		"group adjust web -- -2":                  "group adjust web -- -2",
		"rule update web/a --adjustment -2":       "rule update web/a --adjustment -2",
		"group set-desired web -1":                "group set-desired web -- -1",
		"group adjust web +2 --honor-cooldown -w": "group adjust web +2 --honor-cooldown -w",
	} {
		if got := strings.Join(protectNegatives(root, strings.Fields(line)), " "); got != want {
			t.Errorf("%s: %s, want %s", line, got, want)
		}
	}
}
