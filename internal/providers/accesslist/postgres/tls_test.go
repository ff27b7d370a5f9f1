package postgres

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// offerTLS turns ssl on from the next reload until the end of the test.
func (s server) offerTLS(t *testing.T) {
	t.Helper()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(key, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must(certificate, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	must(private, err)
	conn, err := s.Admin(t.Context())
	must(conn, err)
	admin := session{conn: conn}
	for file, block := range map[string]*pem.Block{
		"server.crt": {Type: "CERTIFICATE", Bytes: certificate}, "server.key": {Type: "PRIVATE KEY", Bytes: private},
	} {
		// The server writes them, because it must own the key.
		must(conn.Exec(t.Context(), fmt.Sprintf("copy (select string_to_table(%s, E'\\n')) to program 'umask 077; cat > %s'",
			literal(string(pem.EncodeToMemory(block))), file)))
	}
	must(conn.Exec(t.Context(), "alter system set ssl = on"))
	t.Cleanup(func() {
		defer admin.close()
		must(conn.Exec(context.Background(), "alter system reset ssl"))
		must(nil, admin.reload(context.Background()))
	})
}

func TestTLSIsRequiredWhereTheListOrTheFileSaysSo(t *testing.T) {
	tier.Real(t)
	postgres.offerTLS(t)
	for _, c := range []struct {
		connectionType, line string
		plain                bool
	}{
		{"", "", true},
		{"hostssl", "", false},
		{"", "hostnossl all all all reject", false},
		{"", "hostnossl other,shop +app 127.0.0.0/24 reject", false},
		{"", "hostnossl all app 0.0.0.0/0 reject", false},
		{"", "hostnossl all all 10.0.0.0/8 reject", true},
		{"", "hostnossl other all all reject", true},
		{"", "hostnossl replication all all reject", true},
		{"", "hostnossl all nobody all reject", true},
		{"host", "hostnossl all all all reject", true},
	} {
		t.Run(c.connectionType+" "+c.line, func(t *testing.T) {
			postgres.reset(t, byHand+"\n"+c.line+"\n")
			l := open(t)
			l.settings.Lists["shop"] = List{Database: "shop", User: "app", ConnectionType: c.connectionType}
			set(t, l, "shop", "127.0.0.7")
			postgres.wantClient(t, "127.0.0.7", c.plain)
			if _, err := postgres.clientAs(t, "127.0.0.7", "app", "require"); err != nil {
				t.Errorf("with TLS: %v", err)
			}
		})
	}
}

func TestAddressThatNeedsTLSIsRejectedWhileTheServerHasNone(t *testing.T) {
	tier.Real(t)
	postgres.reset(t, byHand+"\nhostnossl all all 127.0.0.7/32 reject\n")
	l := open(t)
	for range 2 {
		err := l.SetEntries(t.Context(), fence(1), "shop", entries("127.0.0.7", "127.0.0.8"))
		contracttest.WantError(t, err, providers.InvalidConfiguration, "ssl = off")
		contracttest.WantRejected(t, err, []string{"127.0.0.7"}, "127.0.0.8")
	}
	postgres.wantClient(t, "127.0.0.7", false)
	postgres.wantClient(t, "127.0.0.8", true)
	postgres.reset(t, byHand+"\nhostnossl all all all reject\n")
	contracttest.WantError(t, l.CheckList(t.Context(), "shop"), providers.InvalidConfiguration, "ssl = off", "connection-type")
}

func TestConnectionTypeIsChecked(t *testing.T) {
	tier.Real(t)
	s := settings(t, "asctl", "secret")
	s.Lists["shop"] = List{Database: "shop", User: "app", ConnectionType: "tls"}
	if errs := s.Validate(1); len(errs) != 1 || !strings.Contains(errs[0].Error(), "lists.shop.connection-type") {
		t.Errorf("got %v", errs)
	}
}
