package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/internal/cluster/backup/archive"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// savedState returns the file that a server sends.
func savedState(t *testing.T) string {
	t.Helper()
	const state = "state"
	lines, err := archive.Header{
		Cluster: "main", ClusterID: "0198-c", Incarnation: "0198-i", Index: 12, Term: 3, Time: at(0).AsTime(),
		Records: map[string]int{"instance": 40, "group": 2}, Size: int64(len(state)), SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(state))),
	}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return string(lines) + state
}

func TestSnapshotIsSavedWholeOrNotAtAll(t *testing.T) {
	whole := savedState(t)
	serving := func(file string) *fake {
		return newFake().answer("SaveSnapshot", &pb.SaveSnapshotResponse{Data: []byte(file)}, nil)
	}
	name := filepath.Join(t.TempDir(), "as.snapshot")
	if r := run(t, serving(whole), "", "snapshot", "save", name, "--stale"); r.code != 0 ||
		!strings.Contains(r.err.String(), "the state of cluster main at ") || r.fake.recorded()[0] != `SaveSnapshot {"consistency":"STALE"}` {
		t.Errorf("exit code %d, %s, sent %q", r.code, &r.err, r.fake.recorded())
	}
	for _, damaged := range []string{whole[:len(whole)-1], whole + "x", strings.Replace(whole, "main", "mine", 1), ""} {
		if r := run(t, serving(damaged), "", "snapshot", "save", name); r.code != 1 || !strings.Contains(r.err.String(), "the snapshot is damaged") {
			t.Errorf("exit code %d, %s", r.code, &r.err)
		}
	}
	if got, err := os.ReadFile(name); string(got) != whole || err != nil {
		t.Errorf("the file has %q, %v", got, err)
	}
	if r := run(t, serving(whole), "", "snapshot", "save", "-"); r.code != 0 || r.out.String() != whole {
		t.Errorf("exit code %d, %s, output %q", r.code, &r.err, &r.out)
	}
}

func TestSnapshotIsInspectedWithoutAServer(t *testing.T) {
	whole := savedState(t)
	for _, test := range []struct {
		file string
		args []string
		code int
		want string
	}{
		{whole, nil, 0, "Cluster:      main\n"},
		{whole, nil, 0, "Records:\n  group     2\n  instance  40\n"},
		{whole, []string{"--jq", ".records.instance"}, 0, "40\n"},
		{whole[:len(whole)-2], nil, 1, "-: the snapshot is damaged: it is cut off, 2 of 5 bytes are missing"},
		{"x\n", nil, 1, "-: this is not a snapshot of AS"},
	} {
		r := run(t, newFake(), test.file, append([]string{"snapshot", "inspect", "-"}, test.args...)...)
		if r.code != test.code || !strings.Contains(r.out.String()+r.err.String(), test.want) || len(r.fake.recorded()) > 0 {
			t.Errorf("exit code %d, want %d and %q:\n%s%s", r.code, test.code, test.want, &r.out, &r.err)
		}
	}
}

func TestTheStateFromTheRepositoryIsCheckedBeforeItIsRestored(t *testing.T) {
	whole := savedState(t)
	for _, test := range []struct {
		file, args  string
		code, calls int
		want        string
	}{
		{whole, "--from-repository --dry-run", 0, 1, "the backup is as it was written: the state of cluster main"},
		{whole[:len(whole)-1], "--from-repository --yes", 1, 1, "the backup: the snapshot is damaged"},
		{whole, "", 2, 0, "expected FILE or --from-repository"},
		{whole, "a --from-repository", 2, 0, "not both"},
		{whole, "a --from-cluster b", 2, 0, "need --from-repository"},
		{whole, "--from-repository --at noon", 2, 0, "--at"},
	} {
		server := newFake().answer("ReadStateBackup", &pb.ReadStateBackupResponse{Data: []byte(test.file)}, nil)
		r := run(t, server, "", strings.Fields("snapshot restore "+test.args)...)
		if r.code != test.code || !strings.Contains(r.err.String(), test.want) || len(server.recorded()) != test.calls {
			t.Errorf("%s: exit code %d after %q: %s", test.args, r.code, server.recorded(), &r.err)
		}
	}
}
