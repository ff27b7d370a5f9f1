package load

import (
	"runtime"
	"strings"
	"testing"

	"github.com/asctl/as/cmd/asctl/compose/translate"
)

// services returns a Compose file whose services all have the same keys.
func services(n int, keys string) string {
	return "services:\n" + repeat(n, "  s%[1]d: {image: a, "+keys+"}\n")
}

func kibibytes(n int) string { return strings.Repeat("a", n<<10) }

func allocatedMiB() uint64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.TotalAlloc >> 20
}

func TestWhatEachServiceCopiesIsRefusedCheaply(t *testing.T) {
	const tooLarge = "more than 32 MiB"
	const twoSecrets = "secrets: [s, {source: s, target: t}]"
	large := kibibytes(232)
	for name, c := range map[string]struct{ compose, file, content, want string }{
		"bound file":      {services(500, "volumes: ['./a:/a']"), "a", large, tooLarge},
		"bound directory": {services(200, "volumes: ['./d:/d']"), "d/a", large, tooLarge},
		"config":          {services(200, "configs: [c]") + "configs: {c: {file: a}}", "a", large, tooLarge},
		"inline config":   {services(200, "configs: [c]") + "configs: {c: {content: " + large + "}}", "a", "", tooLarge},
		"secret":          {services(300, twoSecrets) + "secrets: {s: {file: a}}", "a", kibibytes(60), tooLarge},
		"secret variable": {services(200, "secrets: [s]") + "secrets: {s: {environment: V}}", ".env", "V=" + large, tooLarge},
		"passed through":  {services(200, "environment: [V]"), ".env", "V=" + large, tooLarge},
		"long env_file":   {services(15, "env_file: a"), "a", repeat(60_000, "V%d=%d\n"), "s0: 60000 variables"},
		"shared env_file": {services(200, "env_file: a"), "a", repeat(900, "V%d=%d\n"), "more than 150000 variables"},
		"many mounts":     {web("volumes: [" + repeat(300, "'./a:/%[1]d', ") + "]"), "a", "a", "web: it has 300 files"},
	} {
		before := allocatedMiB()
		_, err := convert(t, files{"compose.yaml": c.compose, c.file: c.content})
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: got %.300v, want only %q", name, err, c.want)
		}
		if used := allocatedMiB() - before; used > 400 {
			t.Errorf("%s: the refusal allocates %d MiB", name, used)
		}
	}
}

func TestServicesMayShareFiles(t *testing.T) {
	p, err := convert(t, files{
		"compose.yaml": services(80, "env_file: a.env, volumes: ['./a:/a:ro']"),
		"a.env":        repeat(10, "V%d=%d\n"),
		"a":            kibibytes(8),
	})
	if err != nil {
		t.Fatal(err)
	}
	if last := p.Services[79]; len(last.Secrets) != 10 || len(last.Configuration.Files) != 1 {
		t.Errorf("the last service has %d secrets and %d files", len(last.Secrets), len(last.Configuration.Files))
	}
}

func TestProjectsKeepTheirOutlineOnBothSidesOfTheLimit(t *testing.T) {
	for count, problems := range map[int]int{128: 0, 129: 1} {
		text := services(count, "configs: [c], volumes: ['data:/data']") +
			"volumes: {data: }\nconfigs: {c: {content: " + kibibytes(256) + "}}"
		o := Options{Files: []File{{"compose.yaml", []byte(text)}}, Directory: t.TempDir(), Name: "shop"}
		in, err := Load(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		p, err := translate.Outline(in, translate.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if len(in.Problems) != problems || len(p.Services) != count || len(p.Volumes) != 1 {
			t.Errorf("%d services: got %d, the volumes %v, and %v", count, len(p.Services), p.Volumes, in.Problems)
		}
	}
}
