package output

import (
	"fmt"
	"strings"
	"testing"
)

func TestABoardStaysBelowOtherOutput(t *testing.T) {
	var out strings.Builder
	b := &Board{Out: &out, Width: func() int { return 16 }, Names: []string{"db", "web"}}
	const long = "waiting\nfor the database"
	for n, step := range []struct {
		do   func()
		want string
	}{
		{func() { b.Set("web", long) }, "web  waiting f…\n"},
		{func() { b.Set("web", long) }, ""},
		{func() { fmt.Fprint(b.Above(&out), "a bar") }, "\r\x1b[1A\x1b[Ja bar"},
		{func() { b.Set("db", "ready") }, ""},
		{func() { fmt.Fprintln(b.Above(&out)) }, "\ndb   ready\nweb  waiting f…\n"},
		{b.Done, "\r\x1b[2A\x1b[Jdb   ready\nweb  waiting for the database\n"},
		{func() { fmt.Fprintln(b.Above(&out), "below") }, "below\n"},
		{b.Done, ""},
	} {
		out.Reset()
		step.do()
		if out.String() != step.want {
			t.Errorf("step %d writes %q, want %q", n, &out, step.want)
		}
	}
}

func TestALargeBoardFitsTheScreen(t *testing.T) {
	var out strings.Builder
	b := &Board{Out: &out, Width: func() int { return 80 }}
	for n := range 30 {
		b.Names = append(b.Names, fmt.Sprint(n))
		b.Set(b.Names[n], "waiting")
	}
	out.Reset()
	b.Set("0", "ready")
	if got := out.String(); strings.Count(got, "\n") != maxBoardRows+1 || !strings.Contains(got, "ready") {
		t.Errorf("%q", got)
	}
}
