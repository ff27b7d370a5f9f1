package setup

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

const (
	liveRestoreKey    = "live-restore"
	liveRestoreOn     = `"live-restore": true`
	liveRestoreByHand = "put " + liveRestoreOn + " into " + daemonJSON + `, and run "systemctl reload docker"`

	byteOrderMark = "\uFEFF"
	jsonSpace     = " \t\r\n"
)

var configFileFlag = regexp.MustCompile(`--config-file[= ]+["']?([^\s"']+)`)

// engineSettings is what a host says about its Docker.
type engineSettings struct {
	// An idle engine does not run yet, and a silent one does not respond. An unmanaged one is not docker.service.
	isIdle, isSilent, isUnmanaged bool
	// isOn is live-restore in the running engine.
	isOn, inSwarm bool
	// flags has the command lines of the running engine and of its next start.
	flags string

	// file is "missing", "writable", "read-only" or "no-file".
	file    string
	content []byte
	// The file is newer than the running engine. It is ours if AS has written it, and nobody since.
	isNewer, isOurs bool
}

// liveRestoreDecision has the daemon.json that turns live-restore on, or the reason against writing one, with what to
// do. It has neither if live-restore is on, and stays on.
type liveRestoreDecision struct {
	content  []byte
	obstacle string
}

// decideLiveRestore turns live-restore on only where neither the reload nor the next start can do harm. A reload applies
// all that is in the file, and dockerd does not start in a Swarm with live-restore, or if a flag and the file both set it.
func (s engineSettings) decideLiveRestore() liveRestoreDecision {
	settings, err := parseDaemonJSON(s.content)
	value, isInFile := settings[liveRestoreKey]
	isOnInFile := string(value) == "true"
	hasFlag := strings.Contains(s.flags, "--"+liveRestoreKey)
	otherFile := s.otherFile()
	isSetElsewhere := hasFlag || otherFile != "" || s.isUnmanaged
	isSet := isSetElsewhere || isOnInFile
	mayBeOn := s.isOn || s.isIdle
	staysOn := mayBeOn && isSet
	isOnByUnparsedFile := s.isOn && err != nil && !s.isNewer // newer engines also read UTF-16

	var obstacle string
	switch {
	case staysOn, isOnByUnparsedFile:
	case s.isSilent:
		obstacle = `"docker info" fails there, so it is unknown whether it is on: correct that, and run this again`
	case s.inSwarm:
		obstacle = `the engine is in a Swarm, which excludes it: run "docker swarm leave" there, and then this again`
	case hasFlag:
		obstacle = "a flag of dockerd sets it, and it is off: make that --live-restore, and restart Docker"
	case otherFile != "":
		obstacle = "put " + liveRestoreOn + " into " + otherFile + ", and reload Docker"
	case s.isUnmanaged:
		obstacle = "the engine is not docker.service: turn it on in the engine's settings"
	case s.file == "no-file":
		obstacle = daemonJSON + " is a broken link, or no file: correct that, and run this again"
	case err != nil:
		obstacle = daemonJSON + " is no JSON object, so Docker may not start again (" + err.Error() + "): correct it, and " +
			liveRestoreByHand
	case isOnInFile && s.isOurs:
		return liveRestoreDecision{content: s.content} // a run was interrupted before the reload
	case isOnInFile:
		obstacle = daemonJSON + ` has it, but the engine has not read that: run "systemctl reload docker"`
	case isInFile:
		obstacle = daemonJSON + " sets it to " + string(value) + `: make that true, and run "systemctl reload docker"`
	case s.file == "read-only":
		obstacle = "the file is read-only: " + liveRestoreByHand
	case s.isNewer && !s.isOn:
		obstacle = "a reload would also apply whatever else may have changed in the file since Docker started: check that, " +
			liveRestoreByHand
	default:
		return liveRestoreDecision{content: withLiveRestore(s.content)}
	}
	return liveRestoreDecision{obstacle: obstacle}
}

// otherFile returns the file that the engine reads instead of daemon.json, if any.
func (s engineSettings) otherFile() string {
	for _, match := range configFileFlag.FindAllStringSubmatch(s.flags, -1) {
		if match[1] != daemonJSON {
			return match[1]
		}
	}
	return ""
}

// parseDaemonJSON accepts a byte order mark and an empty file, as Docker does from version 23 on.
func parseDaemonJSON(content []byte) (settings map[string]json.RawMessage, _ error) {
	text := bytes.Trim(bytes.TrimPrefix(content, []byte(byteOrderMark)), jsonSpace)
	if len(text) == 0 {
		return nil, nil
	}
	err := json.Unmarshal(text, &settings)
	return settings, err
}

// withLiveRestore adds the setting to a valid file, in front of the first one and laid out like it. All else stays.
func withLiveRestore(content []byte) []byte {
	settings, _ := parseDaemonJSON(content)
	if len(settings) == 0 {
		return []byte("{" + liveRestoreOn + "}\n")
	}
	start := bytes.IndexByte(content, '{') + 1
	space := content[start:bytes.IndexByte(content, '"')]
	return slices.Concat(content[:start], space, []byte(liveRestoreOn+","), content[start:])
}

// liveRestoreSetting matches the setting with the comma after it, else with that before it, else alone.
var liveRestoreSetting = []*regexp.Regexp{
	regexp.MustCompile(`\s*"live-restore"\s*:\s*true\s*,`),
	regexp.MustCompile(`,?\s*"live-restore"\s*:\s*true`),
}

// withoutLiveRestore takes the setting out of a file. It returns nil if the file is invalid, or does not turn it on.
func withoutLiveRestore(content []byte) []byte {
	settings, _ := parseDaemonJSON(content)
	if string(settings[liveRestoreKey]) != "true" {
		return nil
	}
	for _, setting := range liveRestoreSetting {
		if at := setting.FindIndex(content); at != nil {
			return slices.Concat(content[:at[0]], content[at[1]:])
		}
	}
	return nil
}
