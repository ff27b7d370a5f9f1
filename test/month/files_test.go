package month

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const (
	firstFile  = "compose.yaml"
	secondFile = "compose.prod.yaml"
	password   = "correct-horse-battery" // services get it in a variable
	token      = "staple-4f9a1c77e2"     // and this in their command
	hookSecret = "hook-62d0c9b4f1a8"     // and this in x-as alone
)

// migration is the script of a preDeploy. It reports as a task does.
const migration = `'wget -q -O - --post-data "$$AS_GROUP $$PROJECT $$TAG.$$COLOR" $$RECEIVER/tasks'`

// mapping is one of YAML or JSON.
type mapping map[string]any

// at returns the mapping under a key, which it adds if necessary.
func (m mapping) at(key string) mapping {
	if m[key] == nil {
		m[key] = mapping{}
	}
	return m[key].(mapping)
}

// String returns YAML in one line. Strings are YAML already.
func (m mapping) String() string {
	var entries []string
	for _, key := range slices.Sorted(maps.Keys(m)) {
		entries = append(entries, fmt.Sprintf("%s: %v", key, m[key]))
	}
	return "{" + strings.Join(entries, ", ") + "}"
}

// keysIn returns the mounts, host names and overrides that the service has in a file. Variables repeat the mounts, so
// that each container tells what its version has asked for.
func (s service) keysIn(file source) mapping {
	keys := mapping{}
	if s.hasHostnameIn(file) {
		keys.at("x-as")["hostnames"] = fmt.Sprintf("[%q]", withPort(s.hostname))
	}
	if s.secondKeep != "" && file == inSecondFile {
		keys.at("x-as").at("group").at("backup")["keep"] = s.secondKeep
	}
	var mounts []string
	if s.volume != "" {
		mounts = append(mounts, s.volume+":"+dataPath)
	}
	if s.shares {
		mounts = append(mounts, "uploads:"+sharedPath)
	}
	if len(mounts) > 0 && s.volumesIn == file {
		keys["volumes"] = "[" + strings.Join(mounts, ", ") + "]"
		keys.at("environment")["MOUNTS"] = strings.Join(mounts, " ")
	}
	return keys
}

// firstKeys returns the service as the first file has it.
func (p project) firstKeys(s service) mapping {
	keys := s.keysIn(inFirstFile)
	maps.Copy(keys, p.imageKeys(s))
	env := keys.at("environment")
	env["PROJECT"] = p.name
	env["COLOR"] = s.color
	env["DATABASE_URL"] = `"postgres://app:${PASSWORD:?}@sql/app"`
	verb := "serve"
	if s.isTask {
		verb = "migrate"
	}
	keys["command"] = verb + " --token ${TOKEN}"
	if s.isMistyped {
		keys["command"] = fmt.Sprintf("[%q]", keys["command"])
	}
	if p.backupCron != "" {
		keys.at("x-as").at("group")["backup"] = p.backupPolicy(s)
	}
	if s.nodename != "" {
		keys["hostname"] = s.nodename
		env["NODENAME"] = s.nodename
	}
	if s.needsMemory {
		keys["mem_limit"] = "64m"
	}
	if s.hostLabel != "" {
		keys.at("x-as").at("hostSelector")[s.hostLabel] = "here"
	}
	if s.isTask {
		keys.at("x-as")["once"] = true
		if s.waitsFor != "" {
			keys["depends_on"] = "[" + s.waitsFor + "]"
		}
		return keys
	}
	p.addServerKeys(s, keys)
	if s.scriptTag != "" {
		s.addHookKeys(keys)
	}
	if s.hasHook {
		s.addHook(keys.at("x-as"))
	}
	return keys
}

// addHook puts a value of .env into the strings of x-as that can have any text.
func (s service) addHook(keys mapping) {
	const value = "${HOOK_SECRET}"
	script := func(text string) string { return fmt.Sprintf("[/sh, -c, %s, %q]", text, value) }
	keys["hostnames"] = fmt.Sprintf("[%q, %q]", withPort(s.hostname), withPort("hooks."+s.hostname+"/"+value))
	keys["healthPath"] = fmt.Sprintf("%q", "/?key="+value)
	group := keys.at("group")
	group.at("rollout").at("preDeploy")["command"] = script(migration)
	group.at("backup")["dump"] = script("cat /data/markers")
	group.at("backup")["restore"] = script("cat >/data/markers")
}

// addServerKeys adds those that a task does not have.
func (p project) addServerKeys(s service, keys mapping) {
	env := keys.at("environment")
	group := keys.at("x-as").at("group")
	group["rollout"] = mapping{"checkpointDelay": "0s", "bakeTime": "0s"}
	if s.migrates {
		group.at("rollout").at("preDeploy")["command"] = "[/sh, -c, " + migration + "]"
	}
	if s.maxSize > 0 {
		group["maxSize"] = s.maxSize
	}
	if p.backupCron != "" && s.maxSize > 0 {
		group["maxConnections"] = 1 // its warnings must break no promise
	}
	if s.replicas != 1 {
		keys.at("deploy")["replicas"] = s.replicas
	}
	if s.startsFirst {
		keys.at("deploy")["update_config"] = "{order: start-first}"
	}
	if s.exposes {
		keys["expose"] = "[8080]"
	}
	if s.hasTimeout {
		group["launchTimeout"] = "5m"
	}
	if s.healthPath != "" {
		keys.at("x-as")["healthPath"] = s.healthPath
	}
	if s.peer != "" {
		env["PEER"] = fmt.Sprintf(`"http://%s:8080"`, s.peer)
	}
	if s.disposable != "" {
		keys.at("x-as")["disposablePaths"] = "[" + s.disposable + "]"
		env["DISPOSABLE"] = s.disposable
	}
	for _, task := range p.services {
		if task.isTask && s.hostname != "" {
			keys.at("depends_on")[task.name] = "{condition: service_completed_successfully}"
		}
	}
}

// backupPolicy returns that of a service. Its restore succeeds with a dump of another format, and loads nothing.
func (p project) backupPolicy(s service) mapping {
	policy := mapping{"cron": p.backupCron}
	if p.savesNothing {
		policy["method"] = "none"
	}
	if s.keep != "" {
		policy["keep"] = s.keep
	}
	hasData := s.volume != "" || s.image.volume != ""
	if s.dumpFormat == "" || !hasData || s.disposable != "" {
		return policy
	}
	at := cmp.Or(s.image.volume, dataPath)
	policy["dumpPath"] = at
	policy["dump"] = fmt.Sprintf(`[sh, -c, "echo dump; cat %s/markers | sed 's/^/%s /'"]`, at, s.dumpFormat)
	policy["restore"] = fmt.Sprintf(`[sh, -c, "sed -n 's/^%s //p' >%s/markers"]`, s.dumpFormat, at)
	if s.failsToLoad {
		policy["restore"] = "[sh, -c, mistyped]"
	}
	return policy
}

// files returns the contents of the project's directory, by name.
func (p project) files() map[string]string {
	first := "name: " + p.name + p.suffix + "\nservices:\n"
	second := "services:\n"
	volumes := mapping{"uploads": "{}"}
	for _, s := range p.services {
		first += serviceBlock(s.name, p.firstKeys(s))
		second += serviceBlock(s.name, s.keysIn(inSecondFile))
		if s.volume != "" {
			volumes[s.volume] = "{}"
		}
		if strings.HasPrefix(s.volume, "kept-") {
			volumes[s.volume] = "{external: true}"
		}
	}
	files := map[string]string{firstFile: first + fmt.Sprintln("volumes:", volumes)}
	if p.hasSecondFile() {
		files[secondFile] = second
	}
	for _, s := range p.builders() {
		maps.Copy(files, s.sources())
	}
	if !p.lacksEnv {
		files[".env"] = fmt.Sprintf("PASSWORD=%s\nTOKEN=%s\nNPM_TOKEN=%s\nHOOK_SECRET=%s\n", password, token, buildToken, hookSecret)
	}
	return files
}

func serviceBlock(name string, keys mapping) string {
	if len(keys) == 0 {
		return ""
	}
	block := "  " + name + ":\n"
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		block += fmt.Sprintf("    %s: %v\n", key, keys[key])
	}
	return block
}

// enter goes to the project's directory, and writes the files that have changed.
func (w *world) enter(p project) {
	w.workDir = p.dir
	w.must(os.MkdirAll(filepath.Join(w.home, p.dir), 0o700))
	files := p.files()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		path := filepath.Join(w.home, p.dir, name)
		old, _ := os.ReadFile(path) // there may be none
		if string(old) != files[name] {
			w.print("%s$ cat > %s <<'END'\n%sEND", p.dir, name, files[name])
			w.must(os.WriteFile(path, []byte(files[name]), 0o600))
		}
	}
}
