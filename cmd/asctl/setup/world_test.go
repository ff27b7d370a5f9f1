package setup

import (
	"cmp"
	"compress/gzip"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/contexts"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// world is a model of hosts, of what the scripts do to them, and of the cluster that their nodes form.
// test/setup runs the scripts themselves.
type world struct {
	t       *testing.T
	home    string
	options Options

	mu      sync.Mutex
	hosts   map[string]*fakeHost // by address
	members map[string]string    // Raft addresses by id
	records map[string]*pb.Host
	leader  string
	level   int32
	// repositories has the password of each, by location.
	repositories    map[string]string
	backups         []*pb.Backup
	listedVolumes   []*pb.Volume
	listedInstances []*pb.Instance
	// effects are the changes to hosts and cluster, in order.
	effects, output, questions []string
	// declines answers each question with no.
	declines bool
	// left is the number of printed lines and effects after which all connections are lost. Negative: no limit.
	left int
}

type fakeHost struct {
	w       *world
	address string
	// facts win over those that follow from the other fields.
	facts                        facts
	files, staged                map[string]string
	binary, uploaded, authorized string
	engine                       string
	// process is the configuration that the running node has read, with its "binary". nil: none runs.
	process map[string]any
	readyAt time.Time
	data    bool
	fakeNetwork
}

// The content of an asserver is "level", its state level, and any further words.
var (
	olderBuild = fmt.Sprint("level ", client.StateLevel-1)
	thisBuild  = fmt.Sprint("level ", client.StateLevel)
	nextBuild  = thisBuild + " mended"
)

func levelOf(build string) int32 {
	var level int32
	fmt.Sscanf(build, "level %d", &level)
	return level
}

func newWorld(t *testing.T, hosts int) *world {
	w := &world{t: t, home: t.TempDir(), hosts: map[string]*fakeHost{}, members: map[string]string{}, records: map[string]*pb.Host{}, left: -1}
	w.options = Options{Name: "main", Asserver: filepath.Join(w.home, "asserver")}
	w.repositories = map[string]string{}
	w.level = client.StateLevel
	w.release(thisBuild)
	w.line(hosts)
	return w
}

func (w *world) release(text string) { os.WriteFile(w.options.Asserver, []byte(text), 0o755) }

func (w *world) dir() directory { return directory(filepath.Join(w.home, "as", "clusters", "main")) }

func (w *world) write(name, text string) {
	os.MkdirAll(string(w.dir()), 0o700)
	os.WriteFile(w.dir().path(name), []byte(text), 0o600)
}

// line puts the first hosts on the command line.
func (w *world) line(hosts int) {
	w.options.Targets = nil
	for i := 1; i <= hosts; i++ {
		w.options.Targets = append(w.options.Targets, "root@"+w.host(i).address)
	}
}

func (w *world) host(i int) *fakeHost {
	if h := w.hosts[fmt.Sprint("10.0.0.", i)]; h != nil {
		return h
	}
	return w.installAnew(i, "first")
}

// at returns the host of an endpoint. Only the first host ever has another address than that of its login.
func (w *world) at(endpoint string) *fakeHost {
	return cmp.Or(w.hosts[addressOf(endpoint).String()], w.hosts["10.0.0.1"])
}

func (w *world) installAnew(i int, key string) *fakeHost {
	address := fmt.Sprint("10.0.0.", i)
	w.hosts[address] = &fakeHost{w: w, address: address, engine: "missing", files: map[string]string{}, facts: facts{
		"hostname": fmt.Sprint("h", i), "addresses": address, "host-keys": fmt.Sprint("ssh-ed25519 ", key, i), "memory": "4096",
		"engine-flags": "--live-restore",
	}}
	return w.hosts[address]
}

// up runs the command once. Its waits end after an hour of virtual time, or soon after an interruption.
func (w *world) up() error {
	w.effects, w.output, w.questions = nil, nil, nil
	limit := time.Hour
	if w.left >= 0 {
		limit = 20 * time.Second
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), limit)
	defer cancel()
	u := &up{Options: w.options}
	u.Contexts, _ = contexts.Read(func(string) string { return w.home })
	u.Print = func(format string, args ...any) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.output = append(w.output, fmt.Sprintf(format, args...))
		if w.left == 0 && strings.HasPrefix(w.output[len(w.output)-1], "cluster main:") {
			u.dir = "/dev/null/interrupted" // the steps on this computer fail, too
		}
		w.tick()
	}
	u.Confirm = func(_ context.Context, question string) error {
		w.questions = append(w.questions, question)
		if w.declines {
			return errors.New("cancelled")
		}
		return nil
	}
	u.login = func(_ context.Context, target string) (shell, facts, error) {
		h := w.hosts[strings.TrimPrefix(target, "root@")]
		return h, facts{"name": h.address}, nil
	}
	u.dial = func(context.Context, string) error { return nil }
	u.connect = func(files client.TLSFiles, _ []string) (connection, error) {
		if _, err := files.Config(); err != nil {
			return nil, err
		}
		return w, nil
	}
	return u.run(ctx)
}

func (w *world) mustUp() {
	w.t.Helper()
	if err := w.up(); err != nil {
		w.t.Fatalf("%v\n%s", err, strings.Join(w.output, "\n"))
	}
}

func (w *world) tick() {
	if w.left > 0 {
		w.left--
	}
}

func (w *world) effect(what, where string) {
	w.effects = append(w.effects, what+" "+where)
	w.tick()
}

// where returns the places of the effects of one kind, in order.
func (w *world) where(what string) (places []string) {
	for _, e := range w.effects {
		if place, ok := strings.CutPrefix(e, what+" "); ok {
			places = append(places, place)
		}
	}
	return places
}

var errInterrupted = errors.New("interrupted")

func (h *fakeHost) close() {}

func (h *fakeHost) run(_ context.Context, s script) (facts, error) {
	s.text() // the script exists
	if s.name == "listen" {
		s.note("listening")
	}
	if s.name == "upload" {
		s.input, _ = gzip.NewReader(s.input)
	}
	input, _ := io.ReadAll(cmp.Or[io.Reader](s.input, strings.NewReader("")))
	w := h.w
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.left == 0 {
		return nil, errInterrupted
	}
	found := facts{}
	switch s.name {
	case "upload":
		h.uploaded, found["level"] = string(input), strings.Fields(string(input))[1]
	case "stage":
		h.staged = map[string]string{}
		for line := range strings.Lines(string(input)) {
			name, encoded, _ := strings.Cut(line, " ")
			content, _ := base64.StdEncoding.DecodeString(encoded)
			h.staged[name] = string(content)
		}
		if strings.Contains(h.staged[settingsFile], "nonsense") {
			found["failure"] = "asserver: /etc/as.new/asserver.yaml: line 12: nonsense: unknown key"
		}
	case "discard":
		h.staged, h.uploaded = nil, ""
	case "install-docker":
		if s.variables["download_only"] != "" {
			return found, nil
		}
		h.engine = "stopped"
	case "install-nftables":
		if h.facts.has("no-mirror") {
			return nil, errors.New("apt-get cannot install nftables")
		}
		delete(h.facts, "nftables")
	case "start-docker":
		h.engine = "running"
	case "install":
		if s.variables["restarts"] != "" {
			delete(h.files, "started")
		}
		if s.variables["uploaded"] != "" {
			h.binary, h.uploaded = h.uploaded, ""
		}
		maps.Copy(h.files, h.staged)
		h.staged = nil
	case "switch-certificate":
		h.files["node.pem"] = h.staged["node.pem"]
		h.files["node-key.pem"] = h.staged["node-key.pem"]
	case "start":
		h.start()
		h.files["started"] = s.variables["fingerprint"]
	case "authorize":
		h.authorized = s.variables["line"]
	case "connect":
		found = maps.Clone(h.facts)
		maps.DeleteFunc(found, func(key, _ string) bool { return !strings.Contains(key, "/") })
		return found, nil
	case "revoke":
		h.authorized = ""
	default:
		if isEffect, err := h.runNetworkScript(s); !isEffect || err != nil {
			return h.inspect(), err
		}
	}
	w.effect(s.name, h.facts["hostname"])
	return found, nil
}

func (h *fakeHost) start() {
	w := h.w
	if h.healthy() && len(w.members) > 2 && w.status().MayLose < 1 {
		w.t.Errorf("the restart of %s takes the majority", h.address)
	}
	h.process, h.readyAt, h.data = map[string]any{"binary": h.binary}, time.Now().Add(time.Second), true
	yaml.Unmarshal([]byte(h.files[settingsFile]), h.process)
	founders, _ := h.process["initial-cluster"].(string)
	if founders == "" || len(w.members) > 0 {
		return
	}
	members := map[string]string{}
	for founder := range strings.SplitSeq(founders, ",") {
		id, address, _ := strings.Cut(founder, "=")
		if w.at(address).process["initial-cluster"] != founders {
			return
		}
		members[id] = address
	}
	w.members, w.leader = members, "h1"
}

func (h *fakeHost) healthy() bool {
	return h.w.members[fmt.Sprint(h.process["node-id"])] != "" && !time.Now().Before(h.readyAt)
}

func (h *fakeHost) inspect() facts {
	found := facts{"engine": h.engine, "binary": checksum([]byte(h.binary)), "time": fmt.Sprint(time.Now().UnixNano())}
	found["installed-level"], found["uptime"] = fmt.Sprint(levelOf(h.binary)), fmt.Sprint(int(time.Since(h.readyAt).Seconds()))
	for name, content := range h.files {
		found[name], found["enabled"] = content, ""
		found["checksums"] += checksum([]byte(content)) + "  ./" + name + "\n"
	}
	for key := range strings.FieldsSeq(h.files[masterKeyFile]) {
		found["master-keys"] += checksum([]byte(key)) + "\n"
	}
	if h.data {
		found["data"] = ""
	}
	if h.authorized != "" {
		found["authorized"] = h.authorized
	}
	if h.process != nil {
		found["status"] = "not ready"
	}
	if h.healthy() && h.w.status().Leader != "" {
		found["status"] = statusReady
	}
	maps.Copy(found, h.facts)
	h.inspectNetwork(found)
	return found
}

func (w *world) status() *pb.ClusterStatus {
	w.migrate()
	s := &pb.ClusterStatus{StateLevel: w.level, MayLose: -int32(len(w.members)/2 + 1)}
	for _, id := range slices.Sorted(maps.Keys(w.members)) {
		n := &pb.ClusterStatus_Node{Id: id, RaftAddress: w.members[id], Voter: true}
		n.StateLevel = levelOf(w.at(n.RaftAddress).binary)
		n.Version = fmt.Sprint("v", n.StateLevel)
		if w.at(n.RaftAddress).healthy() {
			n.Health = pb.ClusterStatus_Node_HEALTHY
			s.MayLose++
		}
		s.ClusterId, s.Nodes = "id", append(s.Nodes, n)
	}
	if s.MayLose >= 0 {
		s.Leader = w.leader
	}
	return s
}

func (w *world) Next()        {}
func (w *world) Close() error { return nil }

func (w *world) NewStream(context.Context, *grpc.StreamDesc, string, ...grpc.CallOption) (grpc.ClientStream, error) {
	return nil, errors.ErrUnsupported
}

func (w *world) Invoke(_ context.Context, _ string, request, reply any, _ ...grpc.CallOption) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.left == 0 {
		return errInterrupted
	}
	respond := func(m proto.Message) { proto.Merge(reply.(proto.Message), m) }
	switch r := request.(type) {
	case *pb.GetClusterStatusRequest:
		respond(w.status())
	case *pb.TestBackupRepositoryRequest:
		if w.level < client.StateLevel {
			w.t.Error("the repository is tested before the state is migrated")
		}
		return w.testRepository(r.Create, reply.(*pb.TestBackupRepositoryResponse))
	case *pb.ListInstancesRequest:
		respond(&pb.ListInstancesResponse{Instances: w.listedInstances})
	case *pb.ListVolumesRequest:
		respond(&pb.ListVolumesResponse{Volumes: w.listedVolumes})
	case *pb.GetBackupStatusRequest:
		respond(&pb.BackupStatus{Newest: w.backups})
	case *pb.AddNodeRequest:
		if strings.Contains(w.host(1).files[settingsFile], "initial-cluster") {
			w.t.Error("a node is added while h1 can bootstrap alone")
		}
		w.members[r.NodeId] = r.RaftAddress
		w.hosts[addressOf(r.RaftAddress).String()].readyAt = time.Time{} // it votes only when it has caught up
		w.effect("AddNode", r.NodeId)
	case *pb.EnsureHostSshKeyRequest:
		respond(&pb.HostSshKey{PublicKey: "ours", AuthorizedKeysLine: "restrict ours", Providers: []string{"containers"}})
	case *pb.ListHostsRequest:
		respond(&pb.ListHostsResponse{Hosts: slices.Collect(maps.Values(w.records))})
	case *pb.CreateHostRequest:
		record := proto.CloneOf(r.Host)
		record.Name = r.Parent + "/" + r.HostId
		if w.records[record.Name] != nil && !r.Replace {
			return status.Error(codes.AlreadyExists, "exists")
		}
		w.records[record.Name] = record
		w.effect("CreateHost", r.HostId)
	case *pb.GetHostRequest:
		if w.records[r.Name] == nil {
			s, _ := status.New(codes.NotFound, "no host").WithDetails(&errdetails.ErrorInfo{Reason: "NOT_FOUND"})
			return s.Err()
		}
		respond(w.records[r.Name])
	}
	for _, record := range w.records {
		record.State = pb.Host_UNREACHABLE
		if h := w.at(record.Ssh.Address); h.engine == "running" && h.authorized != "" && h.facts["host-keys"] == record.Ssh.HostKey {
			record.State = pb.Host_READY
		}
	}
	return nil
}

// checkComplete fails unless each host of the line is a node that runs what it should and a host, and a run changes nothing.
func (w *world) checkComplete() {
	w.t.Helper()
	binary, _ := os.ReadFile(w.options.Asserver)
	authorityKey, _ := w.dir().read(authorityKeyFile)
	for i := range w.options.Targets {
		h := w.host(i + 1)
		written := map[string]any{}
		yaml.Unmarshal([]byte(h.files[settingsFile]), written)
		switch {
		case !h.healthy() || h.process["binary"] != string(binary) || h.process["log-level"] != written["log-level"]:
			w.t.Fatalf("%s runs %v", h.address, h.process)
		case len(w.members) > 1 && written["initial-cluster"] != nil:
			w.t.Fatalf("%s can bootstrap", h.address)
		case w.records[fmt.Sprint(hostsParent, "/h", i+1)].GetState() != pb.Host_READY:
			w.t.Fatalf("%s is no host: %v", h.address, w.records)
		case h.staged != nil || h.uploaded != "" || strings.Contains(fmt.Sprint(h.files), string(authorityKey)):
			w.t.Fatalf("%s has files that it should not have", h.address)
		}
	}
	w.mustUp()
	if w.effects != nil || !slices.Contains(w.output, "nothing to change") {
		w.t.Fatalf("another run: %q\n%s", w.effects, strings.Join(w.output, "\n"))
	}
}
