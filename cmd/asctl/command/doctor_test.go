package command

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/internal/trust/pki"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestTheCallersExpiringCertificateIsListedAmongTheWarnings(t *testing.T) {
	file, err := pki.Init(filepath.Join(t.TempDir(), "pki"), "main", time.Now().AddDate(-50, 0, 0))
	if err != nil {
		t.Fatal(err)
	}
	for _, flags := range []app.Flags{{ClientCert: file}, {CACert: file}} {
		list := &pb.ListFindingsResponse{
			Findings: []*pb.Finding{{Severity: pb.Finding_ERROR}, {Severity: pb.Finding_NOTICE}}, TotalSize: new(int32(2)),
		}
		items := addOwnCertificates(&call{App: &app.App{Now: time.Now, Flags: flags}}, list)
		if len(items) != 3 || list.GetTotalSize() != 3 || !strings.Contains(list.Findings[1].Problem, file) {
			t.Errorf("got %v", list)
		}
	}
}
