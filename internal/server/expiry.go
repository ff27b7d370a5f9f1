package server

import (
	"context"
	"reflect"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/trust/pki"
)

// maxExpiring bounds the conditions about files, which each ping between nodes carries.
const maxExpiring = 10

// watchExpiry checks the authorities and the client certificates in the configuration every minute, until ctx ends.
func (n *Node) watchExpiry(ctx context.Context) error {
	c, p := &n.config, &n.config.Providers
	files := certificateFiles(reflect.ValueOf([]any{p.Compute, p.AccessList, p.MetricSource, c.Issuers}))
	files = slices.Compact(slices.Sorted(slices.Values(append(files, c.TLS.Files.Authority))))
	for {
		var all []autoscaling.Condition
		for _, text := range pki.ExpiringIn(time.Now(), files...) {
			message := note.Text("node " + c.NodeID + ": " + text)
			all = append(all, autoscaling.Condition{Type: cluster.ConditionCertificate, Reason: "FILE", Message: message})
		}
		n.expiring.Store(all[:min(len(all), maxExpiring)])
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Minute):
		}
	}
}

// certificateFiles returns the values of all keys ca-file and cert-file in settings, at any depth.
func certificateFiles(v reflect.Value) (files []string) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return certificateFiles(v.Elem())
	case reflect.Map, reflect.Slice:
		for _, item := range v.Seq2() {
			files = append(files, certificateFiles(item)...)
		}
	case reflect.Struct:
		for field, value := range v.Fields() {
			if key := field.Tag.Get("yaml"); key == "ca-file,path" || key == "cert-file,path" {
				files = append(files, value.String())
			} else if field.IsExported() {
				files = append(files, certificateFiles(value)...)
			}
		}
	}
	return files
}
