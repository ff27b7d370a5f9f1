package load

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/cmd/asctl/compose/translate"
)

type files map[string]string

// convert writes the files, and translates compose.yaml.
func convert(t testing.TB, all files, environment ...string) (*translate.Project, error) {
	t.Helper()
	directory := t.TempDir()
	for name, content := range all {
		path := filepath.Join(directory, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	in, err := Load(context.Background(), Options{
		Files: []File{{"compose.yaml", []byte(all["compose.yaml"])}}, Directory: directory, Name: "shop",
		Environment: environment,
	})
	if err != nil {
		return nil, err
	}
	return translate.Translate(in, translate.Options{Provider: "containers", Balancer: "edge", Pool: "web"})
}

// web returns a Compose file with one service that has further keys.
func web(keys string) string { return "services:\n  web:\n    image: shop\n    " + keys + "\n" }

// repeat returns a format n times, with the arguments i and i+1.
func repeat(n int, format string) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format, i, i+1)
	}
	return b.String()
}

func TestCostlyFilesAreRefusedHoweverTheyAreReached(t *testing.T) {
	bomb := "x-0: &a0 [a, a]\n" + repeat(40, "x-%[2]d: &a%[2]d [*a%[1]d, *a%[1]d]\n")
	wide := "x-0: &a " + strings.Repeat("a", 100_000) + "\nx-1: [" + strings.Repeat("*a, ", 1000) + "]\n"
	costly := map[string]struct{ content, want string }{
		"large":      {web("") + strings.Repeat("# padding\n", 200_000), "larger than"},
		"alias bomb": {web("") + bomb, "repeat less"},
		"long alias": {web("") + wide, "repeat less"},
		"ports":      {web("ports: ['1-65535:1-65535']"), "more than 20000 ports"},
		"resets":     {web("") + "x-a: &a {a: !reset , b: 1}\nx-b: [" + strings.Repeat("*a, ", 1999) + "]", "!reset"},
		"own anchor": {web("") + "x-a: &a [*a]\n", "inside its own anchor"},
		"variables":  {web("user: '" + strings.Repeat("${A:-a}", 50_000) + "'"), "repeat less"},
		"documents":  {web("") + strings.Repeat("---\nx-a: 1\n", 5000), "files and documents"},
		"keys":       {web("") + repeat(50_000, "x-%d: %d\n"), "more than 2000 keys"},
	}
	for name, c := range costly {
		for way, project := range map[string]files{
			"directly": {"compose.yaml": c.content},
			"include": {"compose.yaml": "include: [sub/a.yaml]\n", "sub/a.yaml": "include: [b.yaml]\n",
				"sub/b.yaml": c.content},
			"extends": {
				"compose.yaml": web("extends: {file: sub/a.yaml, service: web}"),
				"sub/a.yaml":   web("extends: {file: '${FILE:-b.yaml}', service: web}"), "sub/b.yaml": c.content,
			},
		} {
			if _, err := convert(t, project); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s, %s: got %.300v, want %q", name, way, err, c.want)
			}
		}
	}
}

func TestLoopsAndUnreadableFilesAreRefused(t *testing.T) {
	doubling := "A0=aaaaaaaa\n" + repeat(60, "A%[2]d=${A%[1]d}${A%[1]d}\n")
	diamonds := files{"compose.yaml": "include: [0.yaml]\n", "30.yaml": web("")}
	for i := range 30 {
		diamonds[fmt.Sprintf("%d.yaml", i)] = fmt.Sprintf("include: [%d.yaml, %[1]d.yaml]\n", i+1)
	}
	for want, projects := range map[string][]files{
		"include has a loop": {
			{"compose.yaml": "include: [compose.yaml]\n"},
			{"compose.yaml": "include: [a/a.yaml]\n", "a/a.yaml": "include: [../compose.yaml]\n"},
			{"compose.yaml": "include: [{path: [a.yaml, compose.yaml]}]\n", "a.yaml": web("")},
		},
		"extends has a loop": {
			{"compose.yaml": web("extends: web")},
			{"compose.yaml": web("extends: {file: a.yaml, service: web}"),
				"a.yaml": web("extends: {file: compose.yaml, service: web}")},
		},
		"shorten its ranges":    {{"compose.yaml": web("ports: [1-9000]") + repeat(3, "  s%[1]d: {extends: web}\n")}},
		"depends_on has a loop": {{"compose.yaml": web("depends_on: [web]")}},
		"files and documents":   {diamonds},
		"repeat less": {
			{"compose.yaml": web(""), ".env": doubling},
			{"compose.yaml": web("env_file: a.env"), "a.env": doubling},
			{"compose.yaml": "include: [a/a.yaml]\n", "a/a.yaml": web(""), "a/.env": doubling},
		},
		"larger than": {{"compose.yaml": web("env_file: a.env"), "a.env": strings.Repeat("A=1\n", 300_000)}},
		"is not a regular file": {
			{"compose.yaml": web("env_file: /dev/zero")},
			{"compose.yaml": "include: [/dev/zero]\n"},
			{"compose.yaml": web("") + "jobs: {a: {extends: {file: /dev/zero, service: web}}}\n"},
		},
		"carriage return alone":   {{"compose.yaml": web(""), ".env": "A=1\rB=2\r"}},
		"write the value as text": {{"compose.yaml": "include: [!!binary L2Rldi96ZXJv]\n", "L2Rldi96ZXJv": web("")}},
		"no-break space": {
			{"compose.yaml": web("environment:\n      A:\u00a0b")},
			{"compose.yaml": web("expose:\n      -\u00a080")},
			{"compose.yaml": web("\u00a0user: app")},
		},
		"no remote files": {
			{"compose.yaml": "include: ['oci://registry.example.com/a']\n"},
			{"compose.yaml": web("extends: {file: 'https://example.com/a.yaml', service: web}")},
		},
	} {
		for i, project := range projects {
			if _, err := convert(t, project); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("case %d: got %.300v, want %q", i, err, want)
			}
		}
	}
}

// There are 2^58 paths from the last service to the first.
func TestDenseDependenciesAreOrdered(t *testing.T) {
	text := "services:\n"
	for i := range 60 {
		text += fmt.Sprintf("  s%d: {image: a, depends_on: [%s]}\n", i, repeat(i, "s%[1]d, "))
	}
	project, err := convert(t, files{"compose.yaml": text})
	if err != nil {
		t.Fatal(err)
	}
	if first, last := project.Services[0].ID, project.Services[59].ID; first != "s0" || last != "s59" {
		t.Errorf("the order is from %s to %s, want from s0 to s59", first, last)
	}
}

// printed returns all that asctl convert shows.
func printed(t testing.TB, project *translate.Project, err error) string {
	t.Helper()
	if err != nil {
		return err.Error()
	}
	text := strings.Join(project.Warnings, "\n")
	for _, s := range project.Services {
		manifests, err := s.Masked().Manifest(project.Namespace, nil)
		if err != nil {
			t.Fatal(err)
		}
		text += fmt.Sprintf("%s %v %#v", manifests, s.Secrets, s.Secrets)
	}
	return text
}

const canary = "hunter2zebra"

func TestValuesOfVariablesBecomeSecrets(t *testing.T) {
	for name, project := range map[string]files{
		"mapping":             {"compose.yaml": web(`environment: {A: "${V}"}`)},
		"list":                {"compose.yaml": web("environment: [A=$V]")},
		"inside":              {"compose.yaml": web(`environment: {A: "db://u:${V}@db"}`)},
		"nested default":      {"compose.yaml": web(`environment: {A: "${NONE:-${V}}"}`)},
		"equal to default":    {"compose.yaml": web(`environment: {A: "${V:-` + canary + `}"}`)},
		"whole assignment":    {"compose.yaml": web("environment: [$PAIR]"), ".env": "PAIR=A=" + canary},
		"passed through":      {"compose.yaml": web("environment: [A]"), ".env": "A=" + canary},
		"passed through null": {"compose.yaml": web("environment: {A: }"), ".env": "A=" + canary},
		"env_file":            {"compose.yaml": web("env_file: a.env"), "a.env": "A=" + canary},
		"raw env_file": {"compose.yaml": web("env_file: [{path: a.env, format: raw}]"),
			"a.env": "A=" + canary + "\r\n"},
		"anchor":          {"compose.yaml": "x-e: &e {A: $V}\n" + web("environment: {<<: *e}")},
		"alias":           {"compose.yaml": "x-e: &e $V\n" + web("environment: {A: *e}")},
		"second document": {"compose.yaml": web("environment: {A: a}") + "---\n" + web("environment: [A=$V]")},
		"reset": {
			"compose.yaml": web("environment: {A: "+canary+"}") + "---\n" + web("environment: !reset {}\n    env_file: a.env"),
			"a.env":        "A=" + canary,
		},
		"extends": {"compose.yaml": web("extends: {file: a.yaml, service: web}"),
			"a.yaml": web("environment: [A=$V]")},
		"include": {"compose.yaml": "include: [a/a.yaml]\n", "a/a.yaml": web("environment: [A=$W]"),
			"a/.env": "W=" + canary},
		"config":                 {"compose.yaml": web("configs: [c]") + "configs: {c: {content: 'key = $V'}}\n"},
		"config from a variable": {"compose.yaml": web("configs: [c]") + "configs: {c: {environment: V}}\n"},
		"secret from a variable": {"compose.yaml": web("secrets: [s]") + "secrets: {s: {environment: V}}\n"},
		"secret from a file":     {"compose.yaml": web("secrets: [s]") + "secrets: {s: {file: s.txt}}\n", "s.txt": canary},
		"bound .env":             {"compose.yaml": web("volumes: [./.env:/app/settings]"), ".env": "W=" + canary},
		"bound key": {"compose.yaml": web("volumes: [./tls:/tls]"),
			"tls/a.pem": "-----BEGIN PRIVATE KEY-----\n" + canary},
		"also in a command": {"compose.yaml": web("environment: [A=$V]\n    command: serve --with=$V")},
	} {
		p, err := convert(t, project, "V="+canary)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if secrets := p.Services[0].Secrets; len(secrets) != 1 || !strings.Contains(string(secrets[0].Value), canary) {
			t.Errorf("%s: the secrets are %v, want one with the value", name, secrets)
		}
		if text := printed(t, p, nil); strings.Contains(text, canary) {
			t.Errorf("%s: the value is printed:\n%s", name, text)
		}
	}
}

func TestTextOfComposeFilesStaysInTheClear(t *testing.T) {
	p, err := convert(t, files{
		"compose.yaml": web(`extends: {file: a.yaml, service: web}
    env_file: a.env
    environment: {NUMBER: 5432, FLAG: true, FRACTION: 1.50, OCTAL: 0o17, DEFAULT: "${NONE:-info}", DOLLAR: "$${X}",
      EMPTY: "$NONE", UNSET: , PROJECT: "$COMPOSE_PROJECT_NAME", OVERRIDDEN: own}`),
		"a.yaml": web("environment: [BASE=a=b, OVERRIDDEN=$V]"), "a.env": "BLANK=\nNUMBER=1\n",
	}, "V="+canary)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{
		"NUMBER": "5432", "FLAG": "true", "FRACTION": "1.5", "OCTAL": "15", "DEFAULT": "info", "DOLLAR": "${X}", "EMPTY": "",
		"PROJECT": "shop", "OVERRIDDEN": "own", "BASE": "a=b", "BLANK": "",
	}
	if s := p.Services[0]; !maps.Equal(s.Configuration.Env, want) || len(s.Secrets) > 0 {
		t.Errorf("got %v and the secrets %v, want %v", s.Configuration.Env, s.Secrets, want)
	}
}

func TestMessagesHaveNoValueOfAVariable(t *testing.T) {
	var projects []files
	for _, keys := range []string{
		"ports: [$V]", "ports: ['$V:80']", "expose: [$V]", "volumes: ['$V:/a']",
		"volumes: [{type: bind, source: ./$V, target: /a}]", "volumes: ['$V::']",
		"mem_limit: $V", "cpus: $V", "init: $V", "stop_grace_period: $V", "deploy: {replicas: $V}", "working_dir: $V",
		"pull_policy: $V", "depends_on: [$V]", "networks: [$V]", "secrets: [$V]", "env_file: $V", "extends: $V",
		"extends: {file: $V, service: web}", "extra_hosts: ['a b $V']", "user: '${NONE:?not $V}'",
		"x-as: {group: {maxSize: $V}}",
		"x-as: {group: {rollout: {bakeTime: $V}}}", "x-as: {rules: [{name: '-$V'}]}", "command: ['" + strings.Repeat("$V",
			900) + "']",
		"healthcheck: {test: $V, interval: $V}",
	} {
		for _, value := range []string{canary, "9" + canary + ":" + canary, "'a \"" + canary + "/é'"} {
			projects = append(projects, files{"compose.yaml": web(keys), ".env": "V=" + value})
		}
	}
	for _, line := range []string{
		"A='" + canary, "A=a$" + canary, "A=${" + canary, "A=${" + canary + ":?}", canary + " a=1", "A=1\n" + canary + "!",
	} {
		projects = append(projects,
			files{"compose.yaml": web(""), ".env": line},
			files{"compose.yaml": web("env_file: a.env"), "a.env": line},
			files{"compose.yaml": "include: [a/a.yaml]\n", "a/a.yaml": web(""), "a/.env": line},
		)
	}
	for _, project := range projects {
		if text := messages(convert(t, project)); text == "" || strings.Contains(text, canary) {
			t.Errorf("%.200q: want a message without the value, got %.400q", project, text)
		}
	}
}

func messages(project *translate.Project, err error) string {
	if err != nil {
		return err.Error()
	}
	return strings.Join(project.Warnings, "\n")
}

func TestCredentialsInCommandsAreMasked(t *testing.T) {
	for _, keys := range []string{
		"command: serve --password $DB_PASSWORD", `command: [serve, "$DB_PASSWORD"]`,
		`entrypoint: sh -c "serve $DB_PASSWORD"`,
		"healthcheck: {test: check $DB_PASSWORD}",
	} {
		p, err := convert(t, files{"compose.yaml": web(keys)}, "DB_PASSWORD=first "+canary)
		if err != nil {
			t.Fatal(err)
		}
		if text := printed(t, p, nil); strings.Contains(text, canary) || strings.Contains(text, "first") {
			t.Errorf("%s: the value is printed:\n%s", keys, text)
		}
		s := p.Services[0]
		if !strings.Contains(s.Configuration.String(), canary) || !slices.Equal(sortedKeys(s.Credentials), []string{"DB_PASSWORD"}) {
			t.Errorf("%s: the configuration lacks the value, or the variables are %v", keys, s.Credentials)
		}
	}
}

func TestANameThatLosesLettersGetsAWarning(t *testing.T) {
	for name, want := range map[string]string{"Café": "caf", "Cafe\u0301": "cafe", "Магазин": "app", "Shop": ""} {
		file := File{"app/compose.yaml", []byte(web("") + "name: " + name)}
		in, err := Load(t.Context(), Options{Files: []File{file}, Directory: t.TempDir()})
		if err != nil {
			t.Fatal(err)
		}
		_, rest, _ := strings.Cut(strings.Join(in.Warnings, "\n"), "the project is named ")
		if got, _, _ := strings.Cut(rest, ":"); got != want {
			t.Errorf("%s: the warnings are %q, want the name %q", name, in.Warnings, want)
		}
	}
}

func TestFormatOf(t *testing.T) {
	for text, want := range map[string]Format{
		"services: {}": Compose, "\ufeffinclude: [a]": Compose, `{"services": {}}`: Compose, "  services: {}": Compose,
		"a: 1\rservices:\r": Compose, "services:\n\tweb: [": Compose,
		"\xff\xfes\x00e\x00r\x00v\x00i\x00c\x00e\x00s\x00:\x00": Compose,
		"kind: Group": Manifest, `{"kind": "Group"}`: Manifest, "kind: Group\nservices: {}": Manifest,
		"volumes: {a: {}}": Unknown, "[services, a]": Unknown, "": Unknown,
	} {
		if got := FormatOf([]byte(text)); got != want {
			t.Errorf("%q: got %d, want %d", text, got, want)
		}
	}
}

// FuzzConvert checks that no file crashes the reader, shows a secret, or gives manifests that asctl apply refuses.
func FuzzConvert(f *testing.F) {
	for _, keys := range []string{
		"environment: {A: $V, B: '${W:-b}', C: 1}\n    env_file: a.env",
		"ports: ['80:80', 53/udp]\n    expose: [1-3]\n    x-as: {hostnames: [a.example.com], group: {maxSize: 3}}",
		"volumes: [./a.env:/a, /data, {type: tmpfs, target: /tmp}]\n    restart: 'no'\n    x-as: {once: true}",
		"extends: {file: a.yaml, service: web}\n    ulimits: {nofile: {soft: 1, hard: 2}}\n    mem_limit: 10m",
		"healthcheck: {test: a $V, interval: 1h}\n    command: &c [a]\n    entrypoint: *c\n    links: !override [web:a]",
		"secrets: [s]\n    configs: [c]\nsecrets: {s: {environment: V}}\nconfigs: {c: {content: $V}}\ninclude: [a.yaml]",
		"x-as: {group: {maxSize: 2}, rules: [{name: a, simple: {adjustment: 1}}]}",
	} {
		f.Add(web(keys))
	}
	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(strings.ToLower(text), canary) {
			t.Skip()
		}
		p, err := convert(t, files{"compose.yaml": text, "a.yaml": web("environment: [D=$V]"), "a.env": "E=" + canary},
			"V="+canary)
		if text := messages(p, err); strings.Contains(text, canary) {
			t.Fatalf("a message has the value: %s", text)
		}
		if err != nil {
			return
		}
		for _, s := range p.Services {
			if _, err := s.Documents(p.Namespace, nil); err != nil {
				t.Fatal(err)
			}
			if strings.Contains(fmt.Sprint(slices.Collect(maps.Values(s.Configuration.Env))), canary) {
				t.Fatalf("env has the value: %v", s.Configuration.Env)
			}
		}
	})
}

func TestAValueIsMaskedByItsOrigin(t *testing.T) {
	for _, c := range []struct{ keys, variable, want string }{
		{"expose: [80]\n    x-as: {hostnames: [a.test/$HOOK]}", "HOOK=" + canary, "a.test/${HOOK}"},
		{"expose: [80]\n    x-as: {hostnames: [a.test/$PIN]}", "PIN=4711", "a.test/${PIN}"},
		{"expose: [80]\n    x-as: {hostnames: [$KEYCLOAK_HOST/api]}", "KEYCLOAK_HOST=Login.example.com", "login.example.com/api"},
		{"command: run $KEYCLOAK_TAG\n  b: {image: 'b:$KEYCLOAK_TAG'}", "KEYCLOAK_TAG=2026.10.1", "image: b:2026.10.1"},
		{"command: run $DB_PASS\n    working_dir: /app", "DB_PASS=app", "workingDir: /app"},
		{"command: run $DB_PASS", "DB_PASS=shop", "image: shop"},
		{"command: run $DB_PASS", "DB_PASS=shop", "- ${DB_PASS}"},
	} {
		p, err := convert(t, files{"compose.yaml": web(c.keys)}, c.variable)
		if text := printed(t, p, err); err != nil || !strings.Contains(text, c.want) {
			t.Errorf("with %s, the output lacks %q:\n%s", c.variable, c.want, text)
		}
	}
}
