package rpc_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/rpc/rpctest"
)

func TestACertificateIsStoredWithoutItsKey(t *testing.T) {
	certFile, keyFile := contracttest.Certificate(t)
	cert, _ := os.ReadFile(certFile)
	key, _ := os.ReadFile(keyFile)
	line := strings.Split(string(key), "\n")[2]
	c := rpctest.Start(t, 1, withMasterKey)
	call := func(method, path string, request map[string]any, want string) {
		t.Helper()
		var body []byte
		if request != nil {
			body, _ = json.Marshal(request)
		}
		got := fmt.Sprint(c.Nodes[0].REST(method, "/v1/"+path, bytes.NewReader(body)).Body)
		if !strings.Contains(got, want) || strings.Contains(got, line) {
			t.Errorf("%s %s: %s, want %q", method, path, got, want)
		}
	}
	joined := map[string]any{"chain": append(cert, key...), "privateKey": key, "requestId": "once"}
	call("PUT", "certificates/own", map[string]any{"chain": key, "privateKey": cert}, "cannot be used")
	call("PUT", "certificates/own", map[string]any{"privateKey": string(key)}, "BASE64")
	call("PUT", "certificates/shop.test", joined, "INVALID_ARGUMENT")
	call("PUT", "certificates/own", joined, `"OWN"`)
	call("PUT", "certificates/own", joined, `"OWN"`)
	call("GET", "certificates", nil, `"VALID"`)
	c.Now.Store(time.Now().UnixMicro())
	call("GET", "namespaces/default/findings", nil, "STORED_CERTIFICATE_EXPIRES")
	var state bytes.Buffer
	c.Nodes[0].Server.Node().View().Encode(&state)
	if !bytes.Contains(state.Bytes(), cert) || strings.Contains(state.String(), line) {
		t.Error("the state lacks the certificate, or shows its key")
	}
	c.Now.Store(time.Now().Add(2 * time.Hour).UnixMicro())
	call("GET", "certificates", nil, `"EXPIRED"`)
	call("PUT", "certificates/other", joined, "expired at")
	call("DELETE", "certificates/own", nil, "{}")
	call("DELETE", "certificates/own", nil, "NOT_FOUND")
}
