package setup

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/contexts"
	"github.com/asctl/as/internal/cluster/backup/archive"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// laterWorld is a world with a cluster of three nodes, and with what "replace-host" and "down" do to it.
type laterWorld struct {
	*world
	// off are the machines without power, and containers the output of inspect-containers, both by address.
	off        map[string]bool
	containers map[string]string
	// fenced has the hosts that may be deleted while they are silent.
	fenced    map[string]bool
	groups    []*pb.Group
	instances []*pb.Instance
	volumes   []*pb.Volume
	onEngines facts // what inspect-containers finds besides the containers
	declines  bool
	// dispensable is when the other nodes have the layers of a node that is to leave.
	dispensable time.Time
}

const redisGroup = "namespaces/default/groups/redis"

func withCluster(t *testing.T, test func(*laterWorld)) {
	t.Helper()
	inWorld(t, 3, func(w *world) {
		w.mustUp()
		test(&laterWorld{world: w, off: map[string]bool{}, containers: map[string]string{}, fenced: map[string]bool{}})
	})
}

func (w *laterWorld) cutPower(i int) {
	h := w.host(i)
	h.process = nil
	h.engine = "off"
	w.off[h.address] = true
	w.elect()
}

func (w *laterWorld) reinstall(i int) *fakeHost {
	h := w.installAnew(i, "second")
	w.off[h.address] = false
	return h
}

// addHost makes a machine a host that is no node.
func (w *laterWorld) addHost(i int) {
	h := w.host(i)
	h.engine = "running"
	h.authorized = "restrict ours"
	name := fmt.Sprint(hostsParent, "/h", i)
	w.records[name] = &pb.Host{
		Name: name, Address: h.address, Ssh: &pb.Host_Ssh{Address: h.address + ":22", HostKey: h.facts["host-keys"]},
	}
}

func (w *laterWorld) putRedisOn(host string) {
	w.groups = []*pb.Group{{Name: redisGroup, VolumeHosts: map[string]string{"data": host}}}
}

func (w *laterWorld) elect() {
	for _, id := range slices.Sorted(maps.Keys(w.members)) {
		if w.hosts[addressOf(w.members[id]).String()].healthy() {
			w.leader = id
			return
		}
	}
}

func (w *laterWorld) savedContexts() *contexts.File {
	file, _ := contexts.Read(func(string) string { return w.home })
	return file
}

// command prepares one run. Its waits end after an hour of virtual time, or soon after an interruption.
func (w *laterWorld) command(o Options, run func(context.Context, *up) error) error {
	w.effects = nil
	w.output = nil
	w.questions = nil
	limit := time.Hour
	if w.left >= 0 {
		limit = time.Minute
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), limit)
	defer cancel()
	u := &up{Options: o, dial: func(context.Context, string) error { return nil }}
	u.Name = cmp.Or(u.Name, "main")
	u.Contexts = w.savedContexts()
	u.Print = func(format string, args ...any) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.output = append(w.output, fmt.Sprintf(format, args...))
		if w.left == 0 && strings.HasPrefix(w.output[len(w.output)-1], "cluster main:") {
			u.dir = "/dev/null/interrupted"
			u.Contexts = &contexts.File{Contexts: map[string]contexts.Context{}}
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
	u.login = w.logIn
	u.connect = func(client.TLSFiles, []string) (connection, error) { return w, nil }
	return run(ctx, u)
}

func (w *laterWorld) replace(o ReplaceOptions) error {
	return w.command(o.Options, func(ctx context.Context, u *up) error { return (&replacement{up: u, given: o}).replace(ctx) })
}

func (w *laterWorld) down(o Options, hosts ...int) error {
	for _, i := range hosts {
		o.Targets = append(o.Targets, "root@"+w.host(i).address)
	}
	return w.command(o, func(ctx context.Context, u *up) error { return (&down{up: u}).remove(ctx) })
}

func (w *laterWorld) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatalf("%v\n%s", err, strings.Join(w.output, "\n"))
	}
}

func (w *laterWorld) wantRefusal(err error, text string) {
	w.t.Helper()
	if !strings.Contains(fmt.Sprint(err), text) || w.effects != nil {
		w.t.Errorf("got %v after %q, want %q", err, w.effects, text)
	}
}

func (w *laterWorld) wantOutput(text string) {
	w.t.Helper()
	if output := strings.Join(w.output, "\n"); !strings.Contains(output, text) {
		w.t.Errorf("no %q in:\n%s", text, output)
	}
}

// logIn accepts root, or only the user in the fact "user".
func (w *laterWorld) logIn(_ context.Context, target string) (shell, facts, error) {
	user, address, _ := strings.Cut(target, "@")
	h := w.hosts[address]
	if h == nil || w.off[address] || user != cmp.Or(h.facts["user"], "root") {
		return nil, nil, errors.New("ssh fails")
	}
	return laterHost{fakeHost: h, later: w}, facts{"name": address}, nil
}

type laterHost struct {
	*fakeHost
	later *laterWorld
}

func (h laterHost) run(ctx context.Context, s script) (facts, error) {
	own := []string{"download", "scan-keys", "inspect-containers", "stop", "remove-containers", "uninstall"}
	if !slices.Contains(own, s.name) {
		found, err := h.fakeHost.run(ctx, s)
		if h.facts.has("disabled") {
			delete(found, "enabled")
		}
		if s.name == "inspect-host" && err == nil {
			found["source"] = h.address
		}
		return found, err
	}
	s.text() // the script exists
	w := h.later
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.left == 0 {
		return nil, errInterrupted
	}
	switch s.name {
	case "download":
		var packed bytes.Buffer
		packer := gzip.NewWriter(&packed)
		_, _ = io.WriteString(packer, h.binary)
		err := packer.Close()
		return facts{"asserver": packed.String()}, err
	case "scan-keys":
		if address := s.variables["address"]; !w.off[address] {
			return facts{"keys": w.hosts[address].facts["host-keys"]}, nil
		}
		return facts{}, nil
	case "inspect-containers":
		found := facts{"containers": w.containers[h.address]}
		maps.Copy(found, w.onEngines)
		return found, nil
	case "stop":
		h.process = nil
		h.facts["disabled"] = ""
		w.elect()
	case "remove-containers":
		if strings.Contains(s.variables["containers"], "as-i-1") {
			delete(w.containers, h.address)
		}
	case "uninstall":
		h.uninstall(s.variables["node"] != "")
	}
	w.effect(s.name, h.facts["hostname"])
	return facts{}, nil
}

func (h laterHost) uninstall(isNode bool) {
	h.authorized = ""
	if isNode {
		clear(h.files)
		delete(h.facts, "disabled")
		h.binary = ""
		h.data = false
	}
}

func notFound() error {
	s, _ := status.New(codes.NotFound, "not found").WithDetails(&errdetails.ErrorInfo{Reason: "NOT_FOUND"})
	return s.Err()
}

func (w *laterWorld) Invoke(ctx context.Context, method string, request, reply any, _ ...grpc.CallOption) error {
	if err := w.world.Invoke(ctx, method, nil, nil); err != nil { // which also updates the hosts' states
		return err
	}
	if err := w.invoke(request, reply.(proto.Message)); err != nil {
		return err
	}
	return w.world.Invoke(ctx, method, request, reply)
}

func (w *laterWorld) checkAvailable(request any) error {
	if !slices.ContainsFunc(slices.Collect(maps.Values(w.hosts)), func(h *fakeHost) bool { return h.process != nil }) {
		return errors.New("no server responds")
	}
	read, _ := request.(interface{ GetConsistency() pb.Consistency })
	_, isStatus := request.(*pb.GetClusterStatusRequest)
	isStale := read != nil && read.GetConsistency() == pb.Consistency_STALE
	if w.status().Leader == "" && !isStatus && !isStale {
		return errors.New("the cluster has no leader")
	}
	return nil
}

func (w *laterWorld) invoke(request any, reply proto.Message) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.checkAvailable(request); err != nil {
		return err
	}
	switch r := request.(type) {
	case *pb.EnsureHostSshKeyRequest:
		proto.Merge(reply, &pb.HostSshKey{Providers: []string{"containers"}})
	case *pb.ListGroupsRequest:
		proto.Merge(reply, &pb.ListGroupsResponse{Groups: w.groups})
	case *pb.ListInstancesRequest:
		proto.Merge(reply, &pb.ListInstancesResponse{Instances: w.instances})
	case *pb.ListVolumesRequest:
		proto.Merge(reply, &pb.ListVolumesResponse{Volumes: w.volumes})
	case *pb.ReleaseVolumeRequest:
		clear(w.groups[0].VolumeHosts)
		w.effect("ReleaseVolume", r.Name)
	case *pb.RemoveNodeRequest:
		if time.Now().Before(w.dispensable) && isHealthy(member(w.status(), r.NodeId)) {
			return status.Error(codes.FailedPrecondition, "the other nodes lack its layers")
		}
		if r.ValidateOnly {
			proto.Merge(reply, w.status())
			return nil
		}
		delete(w.members, r.NodeId)
		w.effect("RemoveNode", r.NodeId)
	case *pb.LoseHostRequest:
		if w.records[r.Name].State == pb.Host_READY {
			return errors.New("the host responds")
		}
		w.fenced[r.Name] = r.Fenced
		w.effect("LoseHost", r.Name)
	case *pb.DeleteHostRequest:
		return w.deleteHost(r)
	}
	return nil
}

func (w *laterWorld) deleteHost(r *pb.DeleteHostRequest) error {
	switch record := w.records[r.Name]; {
	case record == nil:
		return notFound()
	case record.State != pb.Host_READY && !w.fenced[r.Name]:
		return errors.New("its instances may still run")
	case !r.ValidateOnly:
		delete(w.records, r.Name)
		w.effect("DeleteHost", r.Name)
	}
	return nil
}

func (w *laterWorld) NewStream(context.Context, *grpc.StreamDesc, string, ...grpc.CallOption) (grpc.ClientStream, error) {
	file, err := archive.Header{ClusterID: "id", SHA256: checksum(nil)}.Encode()
	return &snapshotStream{later: w, file: file}, err
}

type snapshotStream struct {
	grpc.ClientStream
	later *laterWorld
	file  []byte
}

func (s *snapshotStream) SendMsg(request any) error { return s.later.checkAvailable(request) }
func (s *snapshotStream) CloseSend() error          { return nil }

func (s *snapshotStream) RecvMsg(m any) error {
	if s.file == nil {
		return io.EOF
	}
	m.(*pb.SaveSnapshotResponse).Data = s.file
	s.file = nil
	return nil
}

// interruptEverywhere runs a story once for each line and effect of its command, which is interrupted there and run again.
func interruptEverywhere(t *testing.T, story func(*laterWorld) (run func() error, check func())) {
	t.Helper()
	after := 0
	for interrupted := true; interrupted && !t.Failed(); after++ {
		if testing.Short() {
			after += 4
		}
		withCluster(t, func(w *laterWorld) {
			run, check := story(w)
			w.left = after
			interrupted = run() != nil
			w.left = -1
			w.must(run())
			check()
			w.must(run())
			if len(w.effects) > len(w.where("authorize")) { // which "host add" repeats, too
				t.Errorf("a further run did %q", w.effects)
			}
		})
	}
	if t.Failed() || after < 6 {
		t.Errorf("the last interruption was after %d lines and effects", after-1)
	}
}
