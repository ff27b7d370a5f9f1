package containers_test

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
)

// box is a group whose image is BusyBox, reached through a follower.
type box struct {
	*world
	node *nodes.Node
}

func (w *world) execRunsCommands() {
	contracttest.NeedProgram(w.T, "busybox", "busybox-static")
	program, err := exec.LookPath("busybox")
	w.must(err)
	for _, h := range w.hosts {
		w.must(dockertest.Import(w.Context(), h.Client, program, "box"))
	}
	w.asctl("configuration", "create", "box", "--provider", "containers", "--image", "box", "--stop-timeout", "1s",
		"--command", "/busybox", "--arg", "sleep", "--arg", "1000")
	w.asctl("group", "create", "box", "--configuration", "box", "--min", "1", "--max", "1", "--wait")
	leader, err := w.Leader(w.Context())
	w.must(err)
	b := box{w, w.Followers(leader)[0]}
	w.eventually("the follower has the instance", func() error { return b.shell("true").Run() })
	b.wantExit(b.shell("echo oops >&2; exit 3"), 3, "oops")
	b.wantExit(b.command("box", "--", "missing"), 125, `cannot start: "missing": executable file not found`)
	b.wantExit(b.command("box", "-t", "--", "/missing"), 125, "cannot start")
	b.wantExit(b.command("nowhere", "--", "true"), 125, "does not exist")
	b.wantExit(b.shell("true", "--dry-run"), 125, "--dry-run")
	b.wantExit(b.shell("sleep 100", "--timeout", "300ms"), 124, "")
	b.wantExit(b.shell("sleep 0.2; tty", "-t"), 0, "/dev/pts/")
	b.wantExit(b.shell("id", "--user", "1234:56"), 0, "uid=1234 gid=56")
	b.wantExit(b.shell("mkdir -p /etc; echo app:x:70:71::/: >/etc/passwd"), 0, "")
	b.wantExit(b.shell("id", "-u", "app"), 0, "uid=70(app) gid=71")
	b.wantExit(b.shell("id", "-u", "stranger"), 125, "stranger")
	b.wantExit(b.shell("id", "-u", "app:strangers", "-t"), 125, "strangers")
	unread := b.shell("sleep 0.2; echo enough")
	unread.Stdin = rand.Reader
	b.wantExit(unread, 0, "enough")
	b.pipes100MB()
	b.drivesAShell()
	b.cutClosesTheInput(130, "-t", func(c *exec.Cmd) { b.must(c.Process.Signal(os.Interrupt)) })
	b.cutClosesTheInput(125, "-i", func(*exec.Cmd) { b.node.Kill(); b.startNodes() })
	w.asctl("group", "delete", "box", "--force", "--yes", "--wait")
}

func (b box) command(args ...string) *exec.Cmd {
	args = append([]string{"--addr", b.node.GRPC, "--timeout", "2m", "instance", "exec"}, args...)
	return exec.CommandContext(b.Context(), binaries.Path(b, "asctl"), args...)
}

func (b box) shell(script string, flags ...string) *exec.Cmd {
	return b.command(append(flags, "box", "--", "/busybox", "sh", "-c", script)...)
}

func (b box) wantExit(c *exec.Cmd, code int, text string) {
	if out, err := c.CombinedOutput(); c.ProcessState.ExitCode() != code || !strings.Contains(string(out), text) {
		b.Errorf("%s: %v: %s; want %d and %q", c, err, out, code, text)
	}
}

// memory returns the bytes that a process has allocated and touched.
func (b box) memory(pid int) (size int) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	b.must(err)
	_, value, _ := strings.Cut(string(status), "RssAnon:")
	_, err = fmt.Sscan(value, &size)
	b.must(err)
	return size << 10
}

func (b box) pipes100MB() {
	c, sent, received, before := b.shell("cat", "-i"), sha256.New(), sha256.New(), b.memory(b.node.Pid())
	c.Stdin = io.TeeReader(io.LimitReader(rand.Reader, 100e6), sent)
	output, err := c.StdoutPipe()
	b.must(err)
	b.must(c.Start())
	time.Sleep(2 * time.Second) // a slow reader
	if client, node := b.memory(c.Process.Pid), b.memory(b.node.Pid())-before; max(client, node) > 60e6 {
		b.Errorf("asctl holds %d bytes, and the node %d more", client, node)
	}
	n, err := io.Copy(received, output)
	b.must(err)
	if b.must(c.Wait()); n != 100e6 || !bytes.Equal(sent.Sum(nil), received.Sum(nil)) {
		b.Errorf("%d other bytes came back", n)
	}
}

func (b box) drivesAShell() {
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	b.must(err)
	screen := os.NewFile(uintptr(fd), "ptmx")
	defer screen.Close()
	b.must(screen.SetDeadline(time.Now().Add(time.Minute)))
	b.must(unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetUint32(fd, unix.TIOCGPTN)
	b.must(err)
	terminal, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	b.must(err)
	defer terminal.Close()
	press := func(keys, want string) {
		_, err := screen.WriteString(keys)
		for seen, next := "", make([]byte, 1); !strings.HasSuffix(seen, want); seen += string(next) {
			if err != nil {
				b.Fatalf("no %q in %q: %v", want, seen, err)
			}
			_, err = screen.Read(next)
		}
	}
	b.must(unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 31, Col: 101}))
	c := b.shell("sh", "-it")
	c.Stdin, c.Stdout, c.Stderr = terminal, terminal, terminal
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	b.must(c.Start())
	press("", "/ # ")
	press("sh -c 'while sleep 0.1; do stty size; done'\r", "31 101")
	b.must(unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 42, Col: 132}))
	press("", "42 132")
	press("\x03", "/ # ")
	press("\x10", "while") // Ctrl-P recalls the line
	press("\x15exit 5\r", "")
	if err := c.Wait(); c.ProcessState.ExitCode() != 5 {
		b.Errorf("the shell ended with %v", err)
	}
	if state, err := unix.IoctlGetTermios(fd, unix.TCGETS); err != nil || state.Lflag&unix.ECHO == 0 {
		b.Errorf("the terminal was not restored: %v", err)
	}
}

func (b box) cutClosesTheInput(code int, flag string, cut func(*exec.Cmd)) {
	c := b.shell("echo ready; cat; touch /closed", flag)
	_, err := c.StdinPipe()
	b.must(err)
	output, err := c.StdoutPipe()
	b.must(err)
	b.must(c.Start())
	_, err = bufio.NewReader(output).ReadString('\n')
	b.must(err)
	cut(c)
	if err := c.Wait(); c.ProcessState.ExitCode() != code {
		b.Errorf("a cut session ended with %v, want %d", err, code)
	}
	b.eventually("the input is closed", func() error { return b.shell("rm /closed").Run() })
}
