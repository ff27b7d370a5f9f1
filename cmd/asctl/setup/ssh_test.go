package setup

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestTextReachesAScriptOnlyAsData(t *testing.T) {
	dir := t.TempDir()
	// The script reports this text, since it is no endpoint. It names no host, so nothing is looked up.
	text := "/'$(>a)';>b;\"`>c`\"\\'"
	c := exec.Command("sh", "-c", "printf 'Welcome'; "+loader)
	c.Dir = dir
	found, err := script{name: "connect", variables: map[string]string{"endpoints": text}}.runIn(c)
	if files, _ := os.ReadDir(dir); err != nil || len(files) > 0 || !found.has(text) {
		t.Errorf("%v, files %v, facts %q", err, files, found)
	}
}

func TestALoginThatRunsNoScriptIsAnError(t *testing.T) {
	for command, want := range map[string]string{
		`echo 'Please login as the user "ubuntu".'`:                          `as the user "ubuntu"`,
		`echo 'REMOTE HOST IDENTIFICATION HAS CHANGED!' >&2; exit 255`:       "ssh-keygen -R",
		`echo 'root@10.0.0.1: Permission denied (publickey).' >&2; exit 255`: "Permission denied",
	} {
		if _, err := (script{name: "clock"}).runIn(exec.Command("sh", "-c", command)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", command, err)
		}
	}
}

func TestTargetsAreNeitherOptionsNorCommands(t *testing.T) {
	for target, valid := range map[string]bool{
		"web1": true, "root@10.0.0.1:2222": true, "a.b@corp@fd00::1": true, "ssh://root@[fd00::1]:22": true,
		"": false, "-oProxyCommand=id": false, "root@-v": false, "root@": false, "a;b": false, "$(id)@h": false, "h1,h2": false,
	} {
		if err := CheckTarget(target); (err == nil) != valid {
			t.Errorf("%q: %v", target, err)
		}
	}
}

func TestHostNamesBecomeIDs(t *testing.T) {
	for name, want := range map[string]string{"Web_1": "web-1", "a.example.net": "a", "10.0.0.1": "host-10-0-0-1", "$(>)": "host"} {
		if got := (&machine{facts: facts{"hostname": name}}).ownID(); got != want {
			t.Errorf("%s: %s", name, got)
		}
	}
}
