package setup

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"embed"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers/hostinit"
)

//go:embed scripts
var scripts embed.FS

// script is one run of a file in scripts, or of a script of hostinit.
type script struct {
	name string
	// library is a file in scripts with functions that the script calls. It may be empty.
	library string
	// variables are the only way by which text gets into a script.
	variables map[string]string
	input     io.Reader
	// note receives what the script says while it runs.
	note func(string)
}

// facts are what a script has said, by key.
type facts map[string]string

func (f facts) has(key string) bool {
	_, ok := f[key]
	return ok
}

// shell runs scripts on a host, as root.
type shell interface {
	run(context.Context, script) (facts, error)
	close()
}

// loader is the only command that a login shell gets. It means the same to sh, fish and csh. The first line of its
// input is the script, and the rest is the script's input.
const loader = `sh -c 'read -r s; eval "$(echo "$s" | base64 -d)"'`

// sshFailed is the exit code of ssh for its own errors.
const sshFailed = 255

var (
	validTarget    = regexp.MustCompile(`^(ssh://)?(\w[\w.@+-]*@)?[\w\[][\w.:\]-]*$`)
	targetWithPort = regexp.MustCompile(`^([^:]+|[^:]*\[.*\]):\d+$`)
	resolvedName   = regexp.MustCompile(`(?m)^hostname (\S+)`)
)

// sshShell uses the user's ssh program. All scripts share one connection.
type sshShell struct {
	target string
	// sockets is the directory of the connection's socket.
	sockets string
	sudo    bool
}

// CheckTarget returns an error unless the text can be given to ssh as a destination.
func CheckTarget(target string) error {
	if !validTarget.MatchString(target) {
		return fmt.Errorf("%q must be [USER@]HOST[:PORT]", target)
	}
	return nil
}

// loginBySSH connects to a host. The facts have its "name" as ssh resolves it, and the "connection".
func loginBySSH(ctx context.Context, target string) (shell, facts, error) {
	if targetWithPort.MatchString(target) {
		target = "ssh://" + target
	}
	sockets, err := os.MkdirTemp("/tmp", "asctl") // TMPDIR can be too long for a socket's name
	if err != nil {
		return nil, nil, err
	}
	s := &sshShell{target: target, sockets: sockets}
	found, err := s.run(ctx, script{name: "login"})
	if err != nil {
		s.close()
		return nil, nil, err
	}
	s.sudo = found.has("sudo")
	settings, _ := s.command(ctx, "-G", "--", target).Output() // a failure has no match
	name := resolvedName.FindSubmatch(settings)
	if name == nil {
		s.close()
		return nil, nil, errors.New(`"ssh -G" shows no host name: use OpenSSH 7.6 or later`)
	}
	found["name"] = strings.TrimSuffix(strings.ToLower(string(name[1])), ".")
	return s, found, nil
}

func (s *sshShell) command(ctx context.Context, args ...string) *exec.Cmd {
	options := []string{
		"-T", "-S", filepath.Join(s.sockets, "ssh"), "-oControlMaster=auto", "-oControlPersist=120",
		"-oConnectTimeout=20", "-oServerAliveInterval=15", "-oRemoteCommand=none", "-oClearAllForwardings=yes",
	}
	c := exec.CommandContext(ctx, "ssh", append(options, args...)...)
	c.WaitDelay = time.Second // the process of a jump host keeps standard error open
	return c
}

func (s *sshShell) close() {
	_ = s.command(context.Background(), "-O", "exit", "--", s.target).Run() // otherwise it ends when it is idle
	_ = os.RemoveAll(s.sockets)
}

func (s *sshShell) run(ctx context.Context, sc script) (facts, error) {
	remote := loader
	if s.sudo {
		remote = "sudo -n " + loader
	}
	return sc.runIn(s.command(ctx, "--", s.target, remote))
}

// runIn runs the script in a command that starts the loader.
func (s script) runIn(c *exec.Cmd) (facts, error) {
	stdin, err := c.StdinPipe()
	if err != nil {
		return nil, err
	}
	go func() { // ends with the input, or with the command, whose error counts
		defer stdin.Close()
		fmt.Fprintln(stdin, base64.StdEncoding.EncodeToString(s.text()))
		if s.input != nil {
			_, _ = io.Copy(stdin, s.input)
		}
	}()
	var stderr bytes.Buffer
	output, stdout := io.Pipe()
	c.Stdout, c.Stderr = stdout, &stderr
	ended := make(chan error, 1)
	go func() {
		ended <- c.Run()
		_ = stdout.Close()
	}()
	found := s.read(output)
	err = <-ended
	switch {
	case found.has("done"):
		return found, nil
	case found.has("error"):
		return nil, errors.New(found["error"])
	case c.ProcessState == nil:
		return nil, err
	case c.ProcessState.ExitCode() == sshFailed:
		return nil, connectionError(stderr.String())
	}
	printed := lastLines(found["unmarked"]+"\n"+stderr.String(), 5)
	return nil, fmt.Errorf("the script did not finish (%s): %s", c.ProcessState, cmp.Or(printed, "no output"))
}

// text returns the whole script. The parentheses keep a script that arrives in part from running.
func (s script) text() []byte {
	prelude, _ := hostinit.Script("prelude")
	body, err := hostinit.Script(s.name)
	if own, _ := scripts.ReadFile("scripts/" + s.name + ".sh"); own != nil {
		body = string(own)
	} else if err != nil {
		panic(err)
	}
	library, _ := scripts.ReadFile("scripts/" + s.library + ".sh")
	apt, _ := hostinit.Script("apt")
	text := append([]byte(prelude+apt), library...)
	for name, value := range s.variables {
		text = fmt.Appendf(text, "%s=%s\n", name, quote(value))
	}
	return fmt.Appendf(text, "(\n%s)\nsay done\n", body)
}

// quote returns a text as one word of the shell.
func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// read collects the marked lines of the output, and the last other one as "unmarked".
func (s script) read(output io.Reader) facts {
	found := facts{}
	lines := bufio.NewReader(output)
	for {
		line, err := lines.ReadString('\n')
		if err != nil {
			return found
		}
		rest, marked := strings.CutPrefix(strings.TrimSpace(line), "as> ")
		if !marked {
			found["unmarked"] = cmp.Or(rest, found["unmarked"])
			continue
		}
		key, encoded, _ := strings.Cut(rest, " ")
		value, _ := base64.StdEncoding.DecodeString(encoded)
		isNewNote := key == "note" && found[key] != string(value)
		if isNewNote && s.note != nil {
			s.note(string(value))
		}
		found[key] = string(value)
	}
}

// connectionError adds the remedy to what ssh has printed, which is all that it tells of the cause.
func connectionError(stderr string) error {
	remedy := "make sure that ssh can log in to the host"
	switch {
	case strings.Contains(stderr, "HOST IDENTIFICATION HAS CHANGED"):
		remedy = `its host key has changed: if it was installed anew, remove the old key with "ssh-keygen -R"`
	case strings.Contains(stderr, "Host key verification failed"):
		remedy = "its host key is not known: log in with ssh once, and accept the key"
	}
	return fmt.Errorf("%s\n%s", remedy, lastLines(stderr, 4))
}

func lastLines(text string, n int) string {
	lines := strings.Split(strings.TrimSpace(strings.ReplaceAll(text, "\r", "")), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}
