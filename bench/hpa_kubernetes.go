package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/cluster/nodes"
)

const inNamespace = "/namespaces/default/"

// object is a JSON object of Kubernetes' API.
type object = map[string]any

// controlPlane is the real etcd, API server and controller manager, on loopback.
type controlPlane struct {
	programs, dir string
	url, token    string
	metrics       *httptest.Server // the API server uses its certificate too
}

// start starts the programs as members of the run, and registers the metrics APIs.
func (k *controlPlane) start(run *hpaRun) error {
	addresses, err := nodes.FreePorts(3)
	if err != nil {
		return err
	}
	etcd := "http://" + addresses[0]
	peer := "http://" + addresses[1]
	_, port, _ := net.SplitHostPort(addresses[2])
	k.url = "https://" + addresses[2]
	k.token = rand.Text()
	if err := k.writeFiles(); err != nil {
		return err
	}
	k.keepRunning(run, "etcd", "--data-dir=etcd --unsafe-no-fsync --listen-client-urls="+etcd+" --advertise-client-urls="+etcd+
		" --listen-peer-urls="+peer+" --initial-advertise-peer-urls="+peer+" --initial-cluster=default="+peer)
	// Only without the reconciler of its own endpoints does the API server advertise a loopback address.
	k.keepRunning(run, "kube-apiserver", "--etcd-servers="+etcd+" --secure-port="+port+` --bind-address=127.0.0.1
		--advertise-address=127.0.0.1 --endpoint-reconciler-type=none --tls-cert-file=cert.pem --tls-private-key-file=key.pem
		--token-auth-file=tokens.csv --authorization-mode=AlwaysAllow --service-account-issuer=bench
		--service-account-key-file=accounts.pem --service-account-signing-key-file=accounts.pem
		--service-cluster-ip-range=10.96.0.0/24 --disable-admission-plugins=ServiceAccount
		--enable-priority-and-fairness=false --feature-gates=HPAScaleToZero=true`)
	if err := k.await(run.ctx, "/readyz", "/api/v1"+inNamespace); err != nil {
		return err
	}
	if err := k.registerMetrics(run.ctx); err != nil {
		return err
	}
	// The contenders share the controllers, whose defaults of 20 requests a second and 5 workers would delay them.
	k.keepRunning(run, "kube-controller-manager", `--kubeconfig=kubeconfig --leader-elect=false --secure-port=0
		--controllers=deployment,replicaset,horizontalpodautoscaling --kube-api-qps=1000 --kube-api-burst=1000
		--concurrent-horizontal-pod-autoscaler-syncs=100 --concurrent-deployment-syncs=100 --concurrent-replicaset-syncs=100`)
	return nil
}

func (k *controlPlane) writeFiles() error {
	accounts, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return err
	}
	key, err := x509.MarshalPKCS8PrivateKey(k.metrics.TLS.Certificates[0].PrivateKey)
	if err != nil {
		return err
	}
	for name, content := range map[string][]byte{
		"cert.pem":     pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: k.metrics.Certificate().Raw}),
		"key.pem":      pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
		"accounts.pem": pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(accounts)}),
		"tokens.csv":   []byte(k.token + ",bench,1,system:masters\n"),
		"kubeconfig": fmt.Appendf(nil, "apiVersion: v1\nkind: Config\ncurrent-context: bench\n"+
			"contexts: [{name: bench, context: {cluster: bench, user: bench}}]\nusers: [{name: bench, user: {token: %q}}]\n"+
			"clusters: [{name: bench, cluster: {server: %q, certificate-authority: cert.pem}}]\n", k.token, k.url),
	} {
		if err := os.WriteFile(filepath.Join(k.dir, name), content, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// keepRunning runs a program until the run ends. If it exits earlier, the run fails with the end of its output.
func (k *controlPlane) keepRunning(run *hpaRun, program, arguments string) {
	run.spawn(func(ctx context.Context) error {
		var output bytes.Buffer
		cmd := exec.CommandContext(ctx, filepath.Join(k.programs, program), strings.Fields(arguments)...)
		cmd.Dir = k.dir
		cmd.Stdout = &output
		cmd.Stderr = &output
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
		err := cmp.Or(cmd.Run(), errors.New("exit status 0"))
		return fmt.Errorf("%s has ended: %w\n%s", program, err, output.Bytes()[max(0, output.Len()-2000):])
	})
}

func (k *controlPlane) registerMetrics(ctx context.Context) error {
	err := k.create(ctx, "/api/v1"+inNamespace+"services", "metrics", object{"type": "ExternalName", "externalName": "localhost"})
	if err != nil {
		return err
	}
	for _, group := range []string{podMetricsAPI, externalMetricsAPI} {
		err := k.create(ctx, "/apis/apiregistration.k8s.io/v1/apiservices", "v1beta1."+group, object{
			"group": group, "version": "v1beta1", "insecureSkipTLSVerify": true, "groupPriorityMinimum": 100, "versionPriority": 100,
			"service": object{"namespace": "default", "name": "metrics", "port": k.metrics.Listener.Addr().(*net.TCPAddr).Port},
		})
		if err != nil {
			return err
		}
	}
	return k.await(ctx, "/apis/"+podMetricsAPI+"/v1beta1", "/apis/"+externalMetricsAPI+"/v1beta1")
}

// await waits until each path answers.
func (k *controlPlane) await(ctx context.Context, paths ...string) error {
	deadline := time.Now().Add(5 * time.Minute)
	for len(paths) > 0 {
		err := k.call(ctx, http.MethodGet, paths[0], nil)
		if err == nil {
			paths = paths[1:]
		} else if time.Now().After(deadline) || providers.Pause(ctx, time.Second) != nil {
			return err
		}
	}
	return nil
}

func (k *controlPlane) create(ctx context.Context, collection, name string, spec object) error {
	return k.call(ctx, http.MethodPost, collection, object{"metadata": object{"name": name}, "spec": spec})
}

func (k *controlPlane) call(ctx context.Context, method, path string, body object) error {
	response, err := k.open(ctx, method, path, body)
	if err != nil {
		return err
	}
	defer response.Close()
	_, err = io.Copy(io.Discard, response)
	return err
}

// open returns the body of a successful response.
func (k *controlPlane) open(ctx context.Context, method, path string, body object) (io.ReadCloser, error) {
	var text bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&text).Encode(body); err != nil {
			return nil, err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, k.url+path, &text)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+k.token)
	request.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	response, err := k.metrics.Client().Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		defer response.Body.Close()
		answer, _ := io.ReadAll(response.Body) // the status says enough
		return nil, fmt.Errorf("%s %s: %s: %.500s", method, path, response.Status, answer)
	}
	return response.Body, nil
}
