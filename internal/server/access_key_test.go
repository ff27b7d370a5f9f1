package server

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/metadata"

	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A key is created on one cluster, and used on another that has taken it over from a backup. Then everything that the two
// have written is searched.
func TestAnAccessKeySurvivesARestoreAndItsSecretsAreNowhere(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	written, masterFile, master := t.TempDir(), filepath.Join(t.TempDir(), "master-key"), secret.NewKey()
	must(os.WriteFile(masterFile, []byte(master), 0o600))
	start := func(name string) (*Node, context.Context, func()) {
		c := dev(t)
		c.AuthEnabled, c.MasterKey, c.DataDir = true, secret.Source{File: masterFile}, filepath.Join(written, name)
		c.Audit.File = filepath.Join(written, name+".audit")
		log, err := os.Create(filepath.Join(written, name+".log"))
		must(err)
		t.Cleanup(func() { log.Close() })
		n, stop := runWithLogger(t, c, hclog.New(&hclog.LoggerOptions{Output: log, Level: hclog.Trace}))
		await(t, ctx, "there is a first secret", func() bool { return n.bootstrapSecret() != "" })
		bearing := func(token string) context.Context {
			return metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+token)
		}
		admin, err := pb.NewTokenServiceClient(connect(t, c)).BootstrapToken(bearing(n.bootstrapSecret()), &pb.BootstrapTokenRequest{})
		must(err)
		return n, bearing(admin.Token), stop
	}

	first, admin, stop := start("first")
	conn := connect(t, first.config)
	key, err := pb.NewTokenServiceClient(conn).CreateToken(admin, &pb.CreateTokenRequest{RequestId: "once", Token: &pb.Token{
		Description: "ci", AccessKey: true, Grants: []*pb.Grant{{Role: "editor", Namespace: "default"}},
	}})
	must(err)
	verify := func(n *Node, keySecret string) (rpc.AccessKey, error) {
		from := rpc.WithConnection(ctx, "127.0.0.1:1", nil)
		return n.api.VerifyKey(from, "aws/DescribeTags", key.AccessKeyId, func(s string) bool { return s == keySecret })
	}
	before, err := verify(first, key.SecretAccessKey)
	must(err)
	if _, err := verify(first, "wrong"); !errors.Is(err, rpc.ErrWrongSignature) {
		t.Errorf("a wrong signature: %v", err)
	}
	await(t, ctx, "the audit log has the wrong signature", func() bool {
		lines, _ := os.ReadFile(first.config.Audit.File)
		return bytes.Contains(lines, []byte("aws/DescribeTags")) && bytes.Contains(lines, []byte("DENIED"))
	})
	var saved []byte
	saving, err := pb.NewClusterServiceClient(conn).SaveSnapshot(admin, &pb.SaveSnapshotRequest{})
	for err == nil {
		var part *pb.SaveSnapshotResponse
		part, err = saving.Recv()
		saved = append(saved, part.GetData()...)
	}
	if !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	stop()

	second, admin, stop := start("second")
	restoring, err := pb.NewClusterServiceClient(connect(t, second.config)).RestoreSnapshot(admin)
	must(err)
	must(restoring.Send(&pb.RestoreSnapshotRequest{Data: saved, TakeOver: true}))
	_, err = restoring.CloseAndRecv()
	must(err)
	if after, err := verify(second, key.SecretAccessKey); err != nil || after != before {
		t.Errorf("after the restore the key proves %+v, %v", after, err)
	}
	if problem := second.masterKeyProblem(); problem != "" {
		t.Error(problem)
	}
	must(os.WriteFile(masterFile, []byte(secret.NewKey()), 0o600))
	await(t, ctx, "the node reports the missing master key", func() bool {
		conditions := second.keys.conditions()
		return len(conditions) == 1 && strings.Contains(conditions[0].Message.String(), "created with master key "+key.MasterKeyId)
	})
	places := map[string][]byte{"the backup": saved}
	files, err := second.diagnose(ctx, 0)
	must(err)
	for _, file := range files {
		places[file.Name] = file.Content
	}
	stop()

	inLog := false
	must(filepath.WalkDir(written, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			places[path], err = os.ReadFile(path)
			inLog = inLog || strings.HasPrefix(path, first.config.DataDir+"/") && bytes.Contains(places[path], []byte(key.AccessKeyId))
		}
		return err
	}))
	if !inLog || !bytes.Contains(saved, []byte(key.AccessKeyId)) {
		t.Errorf("the search does not find the key's id in the data directory (%v) or in the backup", inLog)
	}
	for place, content := range places {
		for what, text := range map[string]string{"secret": key.SecretAccessKey, "token": before.Token[12:], "master key": master} {
			if bytes.Contains(content, []byte(text)) {
				t.Errorf("%s has the %s", place, what)
			}
		}
	}
}
