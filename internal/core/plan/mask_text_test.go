package plan

import (
	"fmt"
	"strings"
	"testing"
)

func TestACredentialIsHiddenHoweverItIsQuoted(t *testing.T) {
	long := strings.Repeat("x", minCutMessage)
	for _, c := range [][3]string{
		{"hunter2", `exec: "redis-server --requirepass hunter2": not found`, `exec: "redis-server --requirepass ***": not found`},
		{"hunter2", "hunter2, xhunter2x", "***, x***x"},
		{`a"b\c'd`, fmt.Sprintf("%q", fmt.Sprintf("bad %q", `a"b\c'd`)), `"bad \"***\""`},
		{"correct horse", "'correct' 'horse': what is horse?", "'***': what is ***?"},
		{"0123456789abcdef", "key 012345678... is wrong", "key ***... is wrong"},
		{"0123456789abcdef", long + ` 01234"`, long + ` ***"`},
		{"0123456789abcdef", long + " 0123456…", long + " ***…"},
		{"1270123456", "exit status 127", "exit status 127"},
		{"redis://:p%40ss@cache", "wrong password p@ss", "wrong password ***"},
		{"pass", "password: mysql -ppass, bypass, pass", "password: mysql -p***, bypass, ***"},
		{"1", "exit status 1", "exit status 1"},
		{"pässwörter", "für pässwörter…", "für ***…"},
	} {
		if got := credentialsIn(c[0]).hide(c[1]); got != c[2] {
			t.Errorf("%s in %s:\n got %s\nwant %s", c[0], c[1], got, c[2])
		}
	}
}
