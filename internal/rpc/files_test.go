package rpc_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestFilesAreCheckedAndKeptAsTheyAre(t *testing.T) {
	c := rpctest.Start(t, 1, withAuth, withMasterKey)
	api, editor, limited := rpctest.NewClients(c.Nodes[0].Server.Channel()), as("editor@default"), as("editor@default/web")
	rpctest.OK[*pb.Secret](t)(api.SetSecret(editor, &pb.SetSecretRequest{Name: dbSecret, Value: []byte("key")}))
	rpctest.OK[*pb.Configuration](t)(api.CreateConfiguration(editor, &pb.CreateConfigurationRequest{
		Parent: rpctest.Namespace, ConfigurationId: "web", Configuration: &pb.Configuration{Provider: "sim"},
	}))
	const accepted = "<nil>"
	update := func(ctx context.Context, want string, files ...*pb.File) *pb.Configuration {
		t.Helper()
		got, err := api.UpdateConfiguration(ctx, &pb.UpdateConfigurationRequest{
			Configuration: &pb.Configuration{Name: rpctest.Namespace + "/configurations/web", Files: files},
		})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Fatalf("%v; want %s", err, want)
		}
		return got
	}
	largest := &pb.File{Path: "/etc/a", Content: strings.Repeat("\x1b\r\n.", 64<<10)}
	for range 2 {
		if got := update(editor, accepted, largest); got.Version != 2 || got.Files[0].Content != largest.Content {
			t.Errorf("version %d has %d bytes", got.Version, len(got.Files[0].Content))
		}
	}
	for want, f := range map[string]*pb.File{
		"must not contain ..":    {Path: "/etc/../b"},
		"must be absolute":       {Path: "b"},
		"not a directory":        {Path: "/b/"},
		"written as /etc/a":      {Path: "/etc//a"},
		"given twice":            {Path: "/etc/a"},
		"a file and a directory": {Path: "/etc/a/b"},
		"in octal":               {Path: "/b", Mode: "4755"},
		"content and secret":     {Path: "/b", Content: "x", Secret: "db"},
		"not its value":          {Path: "/b", Secret: "Hunter 2"},
		"secret none":            {Path: "/b", Secret: "none"},
		"more than 256 KiB":      {Path: "/b", Content: "x"},
		"binary":                 {Path: "/b", Content: "\x00"},
	} {
		update(editor, want, largest, f)
	}
	key := &pb.File{Path: "/key", Secret: "db"}
	update(limited, "cannot add /key", key)
	update(editor, accepted, key)
	update(limited, accepted, key, &pb.File{Path: "/empty"})
	_, err := api.DeleteSecret(editor, &pb.DeleteSecretRequest{Name: dbSecret})
	rpctest.WantError(t, err, codes.FailedPrecondition, autoscaling.InUse)
}
