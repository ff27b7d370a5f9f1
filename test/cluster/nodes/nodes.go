// Package nodes runs a cluster of real asserver processes on loopback, for tests,
// benchmarks and the demo. It uses the command line, the configuration file and the
// HTTP API, and imports no code of the server but what makes certificates.
package nodes

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"text/template"
	"time"
)

// Options configure a Cluster.
type Options struct {
	Binary string // asserver
	Dir    string // everything the cluster writes is below it
	Size   int    // 3 when 0
	// Providers is the "providers:" part of the configuration files, a template
	// over the Node. Empty: DefaultProviders.
	Providers string
	Env       []string // added to the nodes' environment
	LogLevel  string   // info when empty
	Args      []string // added to the command line
	// EnvOf is added to the environment of one node; nil: nothing.
	EnvOf func(id string) []string
	// Detached nodes do not receive the signals of this process's terminal: Ctrl-C does not end them.
	Detached bool
	// TLS is how callers connect. The nodes' certificates are then part of Providers, and there is no cluster secret.
	// UseCertificates sets both. Nil: in the clear.
	TLS *tls.Config
	// NoSecret leaves out the cluster secret, which the first release does not know.
	NoSecret bool
	// Hosts puts each node on a host of its own; nil: all share loopback.
	Hosts []Host
}

// Host is where one node runs.
type Host struct {
	IP      string
	Command []string // what runs a command there, e.g. ip netns exec n1
	Data    string   // the data directory; empty: one below Options.Dir
}

// DefaultProviders has one provider of each kind. The nodes share the directories, and
// each node has its own listener of the balancer.
const DefaultProviders = `
providers:
  compute:
    local: {type: process, directory: {{.Shared}}/instances, address-pool: 127.77.0.0/16}
    sim: {type: sim, directory: {{.Shared}}/sim}
  balancer:
    edge: {type: builtin, pools: {web: {listen: "{{.Balancer}}", mode: http}}}
  access-list:
    files: {type: file, directory: {{.Shared}}/access}
`

// Cluster is a set of nodes.
type Cluster struct {
	Dir   string
	Nodes []*Node
	TLS   *tls.Config // of callers; nil: in the clear
}

// Node is one asserver process, running or not.
type Node struct {
	ID, GRPC, HTTP, Raft, Balancer string
	Shared                         string // directory shared by all nodes
	Dir                            string
	Data                           string // the data directory

	options Options
	secure  *http.Transport // keeps its connections: on a busy machine a handshake can outlast a request's timeout
	command []string        // what starts a program on the node's host
	mu      sync.Mutex
	cmd     *exec.Cmd
	ended   chan struct{} // closed when cmd has been waited for
}

// New writes the configuration files of a cluster. It starts no node.
func New(o Options) (*Cluster, error) {
	if o.Size == 0 {
		o.Size = 3
	}
	if o.Providers == "" {
		o.Providers = DefaultProviders
	}
	if o.LogLevel == "" {
		o.LogLevel = "info"
	}
	addresses, err := o.addresses()
	if err != nil {
		return nil, err
	}
	if err := makeSecret(o.Dir); err != nil {
		return nil, err
	}
	c := &Cluster{Dir: o.Dir, TLS: o.TLS}
	var initial []string
	for i := range o.Size {
		n := &Node{
			ID: fmt.Sprintf("n%d", i+1), options: o,
			GRPC: addresses[4*i], HTTP: addresses[4*i+1], Raft: addresses[4*i+2], Balancer: addresses[4*i+3],
			Shared: o.Dir, Dir: filepath.Join(o.Dir, fmt.Sprintf("n%d", i+1)),
			secure: &http.Transport{TLSClientConfig: o.TLS, IdleConnTimeout: time.Minute},
		}
		n.Data = filepath.Join(n.Dir, "data")
		if o.Hosts != nil {
			n.command = o.Hosts[i].Command
			if o.Hosts[i].Data != "" {
				n.Data = o.Hosts[i].Data
			}
		}
		c.Nodes = append(c.Nodes, n)
		initial = append(initial, n.ID+"="+n.Raft)
	}
	for _, n := range c.Nodes {
		if err := n.writeConfig(strings.Join(initial, ",")); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// addresses returns four addresses for each node: gRPC, HTTP, Raft and the balancer.
func (o Options) addresses() ([]string, error) {
	if o.Hosts == nil {
		return FreePorts(4 * o.Size)
	}
	var addresses []string
	for _, h := range o.Hosts {
		for _, port := range []string{"7400", "7480", "7490", "7500"} {
			addresses = append(addresses, net.JoinHostPort(h.IP, port))
		}
	}
	return addresses, nil
}

func (n *Node) writeConfig(initial string) error {
	var providers bytes.Buffer
	t, err := template.New("providers").Parse(n.options.Providers)
	if err != nil {
		return err
	}
	if err := t.Execute(&providers, n); err != nil {
		return err
	}
	config := fmt.Sprintf("node-id: %s\ndata-dir: %s\ngrpc-addr: %s\nhttp-addr: %s\nraft-addr: %s\ninitial-cluster: %s\nlog-level: %s\n%s",
		n.ID, n.Data, n.GRPC, n.HTTP, n.Raft, initial, n.options.LogLevel, providers.String())
	if n.options.TLS == nil && !n.options.NoSecret {
		config = fmt.Sprintf("cluster-secret: {file: %s}\n", secretFile(n.Shared)) + config
	}
	if err := os.MkdirAll(n.Dir, 0o700); err != nil {
		return err
	}
	return os.WriteFile(n.ConfigFile(), []byte(config), 0o600)
}

func secretFile(dir string) string { return filepath.Join(dir, "cluster-secret") }

// MasterKeyFile returns the file with the master keys of the cluster in a directory.
func MasterKeyFile(dir string) string { return filepath.Join(dir, "master-key") }

// makeSecret makes the secret and the master key that the nodes share.
func makeSecret(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if _, err := os.Stat(MasterKeyFile(dir)); err != nil { // a state in the directory needs its key
		if err := os.WriteFile(MasterKeyFile(dir), []byte(rand.Text()+rand.Text()+"\n"), 0o600); err != nil {
			return err
		}
	}
	return os.WriteFile(secretFile(dir), []byte(rand.Text()+"\n"), 0o600)
}

// ConfigFile returns the path of the node's configuration file.
func (n *Node) ConfigFile() string { return filepath.Join(n.Dir, "asserver.yaml") }

// LogFile returns the path of the file with the node's output of all runs.
func (n *Node) LogFile() string { return filepath.Join(n.Dir, "log") }

// Start starts every node that does not run.
func (c *Cluster) Start() error {
	for _, n := range c.Nodes {
		if err := n.Start(); err != nil {
			return err
		}
	}
	return nil
}

// Start starts the process. It does not wait until the node is ready.
func (n *Node) Start() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cmd != nil {
		select {
		case <-n.ended: // by itself
		default:
			return nil
		}
	}
	log, err := os.OpenFile(n.LogFile(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	line := append(slices.Clone(n.command), n.options.Binary, "--config", n.ConfigFile())
	line = append(line, n.options.Args...)
	cmd := exec.Command(line[0], line[1:]...)
	cmd.Stdout, cmd.Stderr = log, log
	// Older versions refuse a key of the file that they do not know, but not a variable.
	cmd.Env = slices.Concat(os.Environ(), []string{"ASSERVER_MASTER_KEY=file:" + MasterKeyFile(n.Shared)}, n.options.Env)
	if n.options.EnvOf != nil {
		cmd.Env = append(cmd.Env, n.options.EnvOf(n.ID)...)
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: n.options.Detached}
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan struct{})
	n.cmd, n.ended = cmd, ended
	go func() {
		_ = cmd.Wait() // how it ended is in its log
		close(ended)
	}()
	return nil
}

// Running reports whether the process runs.
func (n *Node) Running() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cmd == nil {
		return false
	}
	select {
	case <-n.ended:
		return false
	default:
		return true
	}
}

// ExitCode returns the exit code of a process that has ended by itself.
func (n *Node) ExitCode() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.cmd.ProcessState.ExitCode()
}

// Configure adds a line to the configuration file. It counts from the next start.
func (n *Node) Configure(line string) error {
	text, err := os.ReadFile(n.ConfigFile())
	if err != nil {
		return err
	}
	return os.WriteFile(n.ConfigFile(), append([]byte(line+"\n"), text...), 0o600)
}

// Pid returns the id of the process, or 0 if none was started.
func (n *Node) Pid() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cmd == nil {
		return 0
	}
	return n.cmd.Process.Pid
}

// Exchange has the node run another binary from its next start on.
func (n *Node) Exchange(binary string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.options.Binary = binary
}

// Kill ends the process with SIGKILL and waits until it is gone.
func (n *Node) Kill() { n.end(syscall.SIGKILL, 0) }

// Stop ends the process with SIGTERM and waits. A process that still runs after 20 seconds has to write its goroutines
// to its log, which shows what it waits for, and is killed.
func (n *Node) Stop() { n.end(syscall.SIGTERM, 20*time.Second) }

// Signal sends a signal, e.g. SIGSTOP.
func (n *Node) Signal(s os.Signal) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cmd == nil {
		return errors.New("not started")
	}
	return n.cmd.Process.Signal(s)
}

func (n *Node) end(s os.Signal, patience time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cmd == nil {
		return
	}
	_ = n.cmd.Process.Signal(s) // it may have ended already
	if process := n.cmd.Process; patience > 0 {
		quit := time.AfterFunc(patience, func() { _ = process.Signal(syscall.SIGQUIT) })
		defer quit.Stop()
		kill := time.AfterFunc(patience+2*time.Second, func() { _ = process.Kill() })
		defer kill.Stop()
	}
	<-n.ended
	n.cmd = nil
}

// Stop stops all nodes.
func (c *Cluster) Stop() {
	var wait sync.WaitGroup
	for _, n := range c.Nodes {
		wait.Go(n.Stop)
	}
	wait.Wait()
}

// GRPCAddresses returns the gRPC addresses of all nodes.
func (c *Cluster) GRPCAddresses() []string {
	var addresses []string
	for _, n := range c.Nodes {
		addresses = append(addresses, n.GRPC)
	}
	return addresses
}
