package config

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/asctl/as/internal/trust/secret"
)

const dialectProviders = `
providers:
  compute: {one: {type: sim}}
  access-list: {a: {type: file, directory: a}, b: {type: file, directory: b}}
`

func TestDialectsAreReadFromTheFile(t *testing.T) {
	s, err := load(t, single+dialectProviders+`
dialects:
  enabled: [aws, huawei]
  access-list: b
  aliases: {us-east-1a: a, rm-bp1x7: a/shop}
  instance-types: {big: {cpu-millis: 16000, memory-mib: 64Gi}}
`)
	if err != nil {
		t.Fatal(err)
	}
	d := s.Server.DialectConfig()
	big := d.InstanceTypes["big"]
	got := []any{d.Enabled, d.Compute, d.Balancer, d.AccessList, d.Aliases["rm-bp1x7"], big.CPUMillis, big.MemoryMiB}
	if want := []any{[]string{"aws", "huawei"}, "one", "", "b", "a/shop", int64(16000), int64(65536)}; !reflect.DeepEqual(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	if !strings.Contains(s.Server.Text, "rm-bp1x7") {
		t.Errorf("the diagnostics lack the dialects:\n%s", s.Server.Text)
	}
	s, err = load(t, single+dialectProviders)
	if d := s.Server.DialectConfig(); err != nil || len(d.Enabled) > 0 || d.AccessList != "" {
		t.Errorf("by default, and with two access lists: %+v, %v", d, err)
	}
}

func TestAcceptEncryptedAddsToWhatIsKept(t *testing.T) {
	s, err := load(t, single+"dialects: {keep-without-effect: [CpuOptions], accept-encrypted: true}")
	if err != nil {
		t.Fatal(err)
	}
	if got := s.Server.DialectConfig().KeepWithoutEffect; !reflect.DeepEqual(got, []string{"CpuOptions", "Encrypted"}) {
		t.Errorf("kept: %v", got)
	}
}

func TestDevEnablesAllDialects(t *testing.T) {
	for file, want := range map[string]string{
		"":                           "aws ess huawei sim edge files",
		"auth: {enabled: true}":      "aws ess huawei sim edge files",
		"dialects: {compute: local}": "aws ess huawei local edge files",
		"dialects: {enabled: []}":    "sim edge files",
	} {
		s, err := load(t, file, "--dev", "--data-dir", t.TempDir())
		d := s.Server.DialectConfig()
		if got := strings.Join(append(d.Enabled, d.Compute, d.Balancer, d.AccessList), " "); err != nil || got != want {
			t.Errorf("%q: %s, %v; want %s", file, got, err, want)
		}
	}
}

func TestMistakesInDialectsNameTheirKey(t *testing.T) {
	for text, want := range map[string]string{
		"[aws]":            "dialects: must be a mapping",
		"{enable: [aws]}":  `dialects: unknown key "enable"`,
		"{enabled: aws}":   `dialects.enabled: "aws" must be a list`,
		"{enabled: [gcp]}": `dialects.enabled: "gcp" must be one of aws, ess, huawei`,
		"{keep-without-effect: [DesiredCapacityType]}":    `keep-without-effect: "DesiredCapacityType" must be one of CapacityRebalance,`,
		"{keep-without-effect: CpuOptions}":               `dialects.keep-without-effect: "CpuOptions" must be a list`,
		"{compute: a}":                                    `dialects.compute: "a" is not in providers.compute, which has [one]`,
		"{balancer: one}":                                 `dialects.balancer: "one" is not in providers.balancer, which has []`,
		"{access-list: c}":                                `dialects.access-list: "c" is not in providers.access-list, which has [a, b]`,
		"{aliases: {x: a/b/c}}":                           `dialects.aliases.x: "a/b/c" must be NAME or PROVIDER/NAME`,
		"{aliases: {x: }}":                                `dialects.aliases.x: "" must be NAME or PROVIDER/NAME`,
		"{aliases: {x: one/web}}":                         `dialects.aliases.x: "one" is neither in providers.balancer nor in providers.access-list`,
		"{aliases: {x y: web}}":                           `dialects.aliases: the id "x y" must be`,
		"{instance-types: {x y: {}}}":                     `dialects.instance-types: the name "x y" must be`,
		"{instance-types: {x: {cpu: 1}}}":                 `dialects.instance-types.x: unknown key "cpu"`,
		"{instance-types: {x: {cpu-millis: 1}}}":          "dialects.instance-types.x.memory-mib: must be from 1 to 2147483647, not 0",
		"{instance-types: {x: {cpu-millis: 3000000000}}}": "dialects.instance-types.x.cpu-millis: must be from 1 to",
		"{enabled: [ess]}\nauth: {enabled: true}":         "access keys, which need master-key",
	} {
		if _, err := load(t, single+dialectProviders+"dialects: "+text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\n%v, want %s", text, err, want)
		}
	}
	file := filepath.Join(t.TempDir(), "master-key")
	if err := os.WriteFile(file, []byte(secret.NewKey()), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := load(t, single+"dialects: {enabled: [ess]}\nauth: {enabled: true}", "--master-key", "file:"+file); err != nil {
		t.Errorf("with a master key: %v", err)
	}
}
