package rpc_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	v1 "github.com/asctl/as/internal/rpc/v1"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// listedRepository has a backup of a volume "data" in each of two namespaces, and one of the state.
type listedRepository struct{ v1.Repository }

func (listedRepository) ID() string { return "id" }

func (listedRepository) Check() error { return nil }

func (listedRepository) List(context.Context) (c backups.Catalog, _ error) {
	for _, tag := range []string{"namespace=default", "namespace=other", "state"} {
		c = append(c, backups.ParseSnapshot(tag, 1, 1, []string{"good", "cluster=c", "volume=data", "group=db", tag}))
	}
	return c, nil
}

func (listedRepository) TestRemoval(context.Context) (string, error) { return "", nil }

func (r listedRepository) Test(ctx context.Context, _ bool) (backups.Catalog, bool, error) {
	c, err := r.List(ctx)
	return c, false, err
}

func withRepository(cfg *rpctest.Config) { cfg.V1.Repository = listedRepository{} }

func TestANamespaceNeitherListsNorRestoresTheBackupsOfAnother(t *testing.T) {
	c := rpctest.Start(t, 1, withAuth, withRepository)
	api := pb.NewBackupServiceClient(c.Nodes[0].Server.Channel())
	for _, volume := range []string{"", "data"} {
		found, err := api.FindBackups(as("viewer@default"), &pb.FindBackupsRequest{Parent: rpctest.Namespace, Volume: volume})
		if len(found.GetBackups()) != 1 || found.Backups[0].Id != "namespace=default" {
			t.Errorf("got %v, %v", found, err)
		}
	}
	for parent, to := range map[string]string{rpctest.Namespace: "other/data", "namespaces/other": "default/data"} {
		_, err := api.RestoreVolumes(as("admin@default", "viewer@other"), &pb.RestoreVolumesRequest{Parent: parent, Volume: "data", To: to})
		if !strings.Contains(fmt.Sprint(err), "PermissionDenied") {
			t.Errorf("from %s to %s: %v", parent, to, err)
		}
	}
	if _, err := api.FindBackups(as("editor@default/db"), &pb.FindBackupsRequest{Parent: rpctest.Namespace}); err == nil {
		t.Error("the editor of a group lists the backups of all groups")
	}
}

func TestBackupsOverREST(t *testing.T) {
	c := rpctest.Start(t, 1, withRepository)
	catalog, _ := listedRepository{}.List(t.Context())
	c.Do(func(tx *fsm.Tx) error {
		backups.SetRepository(tx, "id")
		backups.RecordListing(tx, catalog, nil)
		return nil
	})
	for _, test := range []struct{ path, body, want string }{
		{"cluster/backupRepository:test", `{}`, `"backups":3`},
		{"namespaces/other/backups?volume=data", "", "namespace=other"},
		{"namespaces/other/backupStatus", "", `"missing":[{`},
		{"namespaces/other/groups/web:releaseVolume", `{}`, "NOT_FOUND"},
		{"namespaces/other/groups/db:releaseVolume", `{}`, `"name":"namespaces/other/groups/db"`},
		{"namespaces/default/groups/db:releaseVolume", `{}`, "groups/db"},
		{"namespaces/default/backupStatus", "", `"released":[{`},
		{"namespaces/default/backups:reclaim", `{"volumeIds": ["other/data"]}`, "NOT_FOUND"},
		{"namespaces/default/backups:reclaim", `{"volumeIds": ["default/data"]}`, "{}"},
		{"namespaces/default/volumes/none:tryBackup", `{}`, "NOT_FOUND"},
		{"namespaces/default/backupStatus", "", `"missing":[{`},
		{"namespaces/default/volumes/data:backUp", `{}`, "apply the project first"},
		{"namespaces/default/volumes:restore", `{}`, "give either a volume or all"},
		{"namespaces/default/volumes:restore", `{"volume": "data", "to": "data"}`, "must be NAMESPACE/VOLUME"},
		{"namespaces/default/volumes:restore", `{"all": true}`, "asctl apply --restore"},
	} {
		method := http.MethodPost
		if test.body == "" {
			method = http.MethodGet
		}
		response := httptest.NewRecorder()
		c.Nodes[0].HTTP.ServeHTTP(response, httptest.NewRequest(method, "http://localhost/v1/"+test.path, strings.NewReader(test.body)))
		compact := strings.NewReplacer(" ", "", "\n", "").Replace
		if !strings.Contains(compact(response.Body.String()), compact(test.want)) {
			t.Errorf("%+v: %d: %s", test, response.Code, response.Body)
		}
	}
	if backups.IsAwaited(c.Nodes[0].View().BackupRecord(backups.NameKey("other", "data"))) {
		t.Error("the volume is not released")
	}
}
