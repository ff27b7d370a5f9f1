package changeset

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
)

// The exit codes of diff beside 0. An error never has the code of a difference.
const (
	exitDiffers    = 1
	ExitDiffFailed = 2
)

// ErrDiffers is not printed.
var ErrDiffers = errors.New("")

// Diff prints what Apply would change. The error has ErrDiffers if that is anything.
func Diff(ctx context.Context, c *app.App, documents []*manifest.Document, prune bool, restore apply.Restore) error {
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	a := Applier{App: c, Conn: conn, Documents: documents, Prune: prune, WithGroup: map[string]bool{}}
	if err := a.Plan(ctx); err != nil {
		return err
	}
	texts, err := DiffTexts(a.Steps)
	if err != nil {
		return err
	}
	backups, err := a.planBackups(ctx, restore)
	if err != nil {
		return err
	}
	for _, b := range backups {
		texts = append(texts, RestoreDifferences(b.planned)...)
	}
	return ShowDiff(c, texts, a.Check(ctx))
}

// DiffTexts returns a text for each step that changes something.
func DiffTexts(steps []*Step) (texts []string, err error) {
	for _, s := range steps {
		text := fmt.Sprintf("--- server %s %s\n+++ pruned\n", s.Kind.Manifest, resource.ShortName(s.Name))
		if s.Document != nil {
			text, err = s.Document.Diff(s.Current)
			if err != nil {
				return nil, err
			}
		}
		if text != "" {
			texts = append(texts, text)
		}
	}
	return texts, nil
}

// ShowDiff prints the differences, and returns the result of the command. failures are those of the dry runs.
func ShowDiff(c *app.App, texts []string, failures []error) error {
	for _, text := range texts {
		if c.InColor(c.OutTerminal) {
			text = colorDiff(text)
		}
		fmt.Fprint(c.Out, text)
	}
	denied := func(err error) bool { return status.Code(err) == codes.PermissionDenied }
	if i := slices.IndexFunc(failures, denied); i >= 0 { // viewers may compare
		c.Note("note: not checked by the server: %v", failures[i])
	}
	if failures = slices.DeleteFunc(failures, denied); len(failures) > 0 {
		return errors.Join(failures...)
	}
	if len(texts) > 0 {
		return app.Exit{Code: exitDiffers, Err: ErrDiffers}
	}
	return nil
}

// colorDiff colours the lines of a diff for a terminal.
func colorDiff(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		for prefix, color := range map[string]string{"-": "31", "+": "32", "@": "36"} {
			if strings.HasPrefix(line, prefix) {
				lines[i] = "\x1b[" + color + "m" + line + "\x1b[0m"
			}
		}
	}
	return strings.Join(lines, "\n")
}
