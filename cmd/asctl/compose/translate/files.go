package translate

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	secretsDirectory = "/run/secrets"
	defaultMode      = 0o444
	groupWrite       = 0o020
	othersWrite      = 0o002
)

// IsHostPath reports whether the source of a bind mount was written as a path of the Docker host, and not of the
// project. Its content on the user's machine says nothing, and is not read.
func IsHostPath(source Origin) bool {
	isInProject := strings.HasPrefix(source.Text, "$PWD/") || strings.HasPrefix(source.Text, "${PWD}/")
	return absolutePath.MatchString(source.Value) && !isInProject
}

var absolutePath = regexp.MustCompile(`^([/\\~]|[A-Za-z]:)`)

// translateBind copies a bound file or directory into the configuration.
func (s *service) translateBind(v types.ServiceVolumeConfig) {
	key := at("volumes", v.Target)
	content := s.t.Contents[v.Source]
	source := s.writtenSource(v)
	isOnHost := IsHostPath(source) || content == nil
	asVolume := fmt.Sprintf("--volume %s:%s=%s", s.Name, v.Target, s.suggestVolume(v))
	switch {
	case strings.HasSuffix(v.Source, "/docker.sock"):
		s.refuse(key, "AS gives no container Docker's socket: its pools route requests, and it replaces unhealthy "+
			"containers. Remove the mount, or leave the service out by giving it a profile")
	case v.Source == "/etc/localtime" || v.Source == "/etc/timezone":
		s.warn(key, "%s is not mounted, so the image's time zone applies, usually UTC; for another, set TZ in environment",
			v.Source)
	case v.Source == "/dev/shm":
		s.refuse(key, "AS mounts no path of a host: remove /dev/shm, and set shm_size")
	case isOnHost && looksLikeFile(v):
		s.refuse(key, "AS mounts no path of a host, such as %s: "+
			"put the file beside the Compose file and bind it by a relative path", source.Value)
	case isOnHost:
		s.refuse(key, "AS mounts no path of a host, such as %s: for data, add %s; for settings, "+
			"put the file beside the Compose file and bind it by a relative path", source.Value, asVolume)
	case content.IsMissing && looksLikeFile(v):
		s.refuse(key, "%s does not exist: put the file there, since AS copies it from this machine", content.Name)
	case content.IsMissing:
		s.refuse(key, "%s does not exist: for data, add %s; for settings, put the files there, since AS copies them "+
			"from this machine", content.Name, asVolume)
	case content.Fault != "" && !content.IsFile:
		s.refuse(key, "%s %s, so AS cannot copy it to %s: for code or a site, COPY it into the image and remove the "+
			"mount; for data, add %s", content.Name, content.Fault, v.Target, asVolume)
	case content.Fault != "":
		s.refuse(key, "%s %s, so AS cannot copy it to %s: remove the mount, and COPY it into the image or, for data, "+
			"mount a named volume at its directory", content.Name, content.Fault, v.Target)
	case content.IsDirectory && isPlaceholder(content.Files):
		s.refuse(key, "%s is empty, and its data may be on the server: add %s", content.Name, asVolume)
	case !content.IsDirectory && content.Files[0].Text == "" && !v.ReadOnly:
		s.refuse(key, "%s is empty, and its data may be on the server: keep the file in a named volume, or add :ro",
			content.Name)
	default:
		s.copyBound(key, v, content)
	}
}

// fileName matches a path that ends like nginx.conf, but not like conf.d, .cache or 8.4.
var fileName = regexp.MustCompile(`[^/]\.[a-zA-Z]\w+$`)

// looksLikeFile guesses what a source that cannot be read is. A volume is a directory, and so no remedy for a file.
func looksLikeFile(v types.ServiceVolumeConfig) bool {
	return fileName.MatchString(v.Source) && fileName.MatchString(v.Target)
}

// suggestVolume returns a name that follows the source, so that services which bind one directory get one volume.
func (s *service) suggestVolume(v types.ServiceVolumeConfig) string {
	source := s.writtenSource(v)
	if len(source.Variables) > 0 { // a message does not repeat their values
		return slug(strings.Join(sortedKeys(source.Variables), "-"))
	}
	return cmp.Or(slug(source.Value), "project")
}

// isPlaceholder reports whether a directory has only what keeps it in a repository.
func isPlaceholder(files []File) bool {
	return !slices.ContainsFunc(files, func(f File) bool {
		return !slices.Contains([]string{".gitkeep", ".keep", ".gitignore"}, path.Base(f.Path))
	})
}

func (s *service) copyBound(key []string, v types.ServiceVolumeConfig, content *Content) {
	for _, f := range content.Files {
		target := path.Join(v.Target, f.Path)
		if s.isCovered(v.Target, target) {
			continue
		}
		source := path.Join(content.Name, f.Path)
		isNamedSecret := credentialFile.MatchString(source) || credentialFile.MatchString(target)
		isSecret := f.IsSecret || isEnvFile(target) || isEnvFile(content.Name) || hasPrivateKey(f.Text)
		if isNamedSecret && len(f.Text) <= maxSecretBytes { // a guess refuses no file
			isSecret = true
		}
		s.addFile(key, copied{path: target, mode: uint32(f.Mode.Perm()), text: f.Text, isSecret: isSecret, source: source})
		s.UmaskBits[target] = groupWrite
		if v.ReadOnly {
			s.UmaskBits[target] |= othersWrite
		}
	}
	subject := s.Name + ":" + v.Target
	if content.IsDirectory {
		s.t.warn(s.origin.Position(key...), subject,
			"the bound directory is copied in, and does not hide the files that the image has there")
	}
	if !v.ReadOnly {
		s.t.warn(s.origin.Position(key...), subject,
			"a bind mount becomes a copy, so what the container writes there is lost; add :ro if it only reads, "+
				"or keep a directory's data with --volume SERVICE:PATH=NAME")
	}
}

// isCovered reports whether a deeper mount hides a file of a bound directory.
func (s *service) isCovered(directory, file string) bool {
	return slices.ContainsFunc(s.compose.Volumes, func(other types.ServiceVolumeConfig) bool {
		return len(other.Target) > len(directory) && strings.HasPrefix(file+"/", other.Target+"/")
	})
}

// credentialFile matches the paths of files that probably hold a credential.
var credentialFile = regexp.MustCompile(`(?i)secret|passw|credential|token|\.(key|pgpass|netrc)$`)

func isEnvFile(name string) bool {
	return strings.HasSuffix(name, ".env") || strings.HasPrefix(path.Base(name), ".env.")
}

func hasPrivateKey(text Value) bool { return strings.Contains(string(text), "PRIVATE KEY-----") }

// copied is a file on its way into the configuration.
type copied struct {
	path     string
	mode     uint32
	text     Value
	isSecret bool
	// source is the file that a secret comes from, and external the id of a secret that the user sets.
	source, external string
}

func (s *service) translateConfigs() {
	for _, use := range s.compose.Configs {
		key := at("configs", use.Source)
		declared := types.FileObjectConfig(s.t.Project.Configs[use.Source])
		s.t.checkDeclarationKeys("configs", use.Source)
		if declared.External {
			s.refuse(key, "the config %s is external, and AS has no such store: give it a file or content", use.Source)
			continue
		}
		f := copied{path: path.Join("/", cmp.Or(use.Target, use.Source))}
		hasVariables := len(s.t.Origin.Find("configs", use.Source, "content").variables()) > 0
		f.isSecret = hasVariables || declared.Environment != ""
		s.addDeclared(key, f, declared, use.Mode)
	}
}

func (s *service) translateSecrets() {
	for _, use := range s.compose.Secrets {
		key := at("secrets", use.Source)
		declared := types.FileObjectConfig(s.t.Project.Secrets[use.Source])
		s.t.checkDeclarationKeys("secrets", use.Source)
		f := copied{path: path.Clean(cmp.Or(use.Target, use.Source)), isSecret: true}
		if !path.IsAbs(f.path) {
			f.path = path.Join(secretsDirectory, f.path)
		}
		if declared.External {
			f.external = idOf("secret", declared.Name)
			s.warn(key, "the secret %s is external: set it with asctl secret set -n %s %s",
				use.Source, s.t.project.Namespace, f.external)
		}
		s.addDeclared(key, f, declared, use.Mode)
	}
}

// addDeclared adds a config or a secret, with the content that its declaration names.
func (s *service) addDeclared(key []string, f copied, declared types.FileObjectConfig, mode *types.FileMode) {
	f.mode = defaultMode
	f.text = Value(declared.Content)
	content := s.t.Contents[declared.File]
	_, isSet := s.t.Project.Environment[declared.Environment]
	declaration := s.t.Origin.Position(key...)
	subject := strings.TrimSuffix(key[0], "s") + " " + key[1]
	limit := MaxFileBytes
	if f.isSecret {
		limit = maxSecretBytes
	}
	switch {
	case f.external != "":
	case declared.Environment != "" && declared.Content == "" && !isSet:
		s.t.refuse(declaration, "%s: set the variable %s", subject, declared.Environment)
		return
	case content == nil:
	case content.Fault != "" || content.IsDirectory:
		s.t.refuse(declaration, "%s: %s %s: name a text file of at most %d KiB",
			subject, content.Name, cmp.Or(content.Fault, "is a directory"), limit>>10)
		return
	default:
		file := content.Files[0]
		f.text = file.Text
		f.source = content.Name
		f.mode = uint32(file.Mode.Perm()) // Compose binds the file
		f.isSecret = f.isSecret || file.IsSecret || isEnvFile(content.Name) || hasPrivateKey(file.Text)
	}
	if mode != nil {
		f.mode = uint32(*mode)
	} else if f.source != "" {
		s.UmaskBits[f.path] = groupWrite | othersWrite
	}
	s.addFile(key, f)
}

// managedPaths belong to the provider or the engine.
var managedPaths = []string{"/.as", "/dev", "/proc", "/sys", "/etc/hosts", "/etc/hostname", "/etc/resolv.conf"}

func (s *service) addFile(key []string, f copied) {
	if fault := s.fileFault(f); fault != "" {
		s.refuse(key, "the file %s %s", f.path, fault)
		return
	}
	file := &pb.File{Path: f.path, Secret: f.external}
	if f.mode != defaultMode {
		file.Mode = fmt.Sprintf("%04o", f.mode)
	}
	switch {
	case f.external != "":
	case f.isSecret && f.text != "":
		file.Secret = s.addSecret(Secret{Path: f.path, File: f.source, Value: f.text})
	default:
		file.Content = string(f.text)
	}
	s.Configuration.Files = append(s.Configuration.Files, file)
}

// fileFault returns why a container cannot get the file, with the remedy, or "".
func (s *service) fileFault(f copied) string {
	overlaps := func(other string) bool { return autoscaling.PathsOverlap(f.path, other) }
	onVolume := slices.IndexFunc(s.mounts, func(m mount) bool { return overlaps(m.target) })
	switch {
	case !path.IsAbs(f.path) || len(f.path) > 255:
		return "must have an absolute path of at most 255 bytes"
	case slices.ContainsFunc(managedPaths, overlaps):
		return "is managed by the engine: remove it; extra_hosts adds names to /etc/hosts"
	case onVolume >= 0:
		return "lies in the volume at " + s.mounts[onVolume].target + ", where AS writes no files: " +
			"mount it elsewhere, or remove its mount and copy it into " + s.mounts[onVolume].volume + " on the host"
	case slices.ContainsFunc(s.Configuration.Files, func(other *pb.File) bool { return overlaps(other.Path) }):
		return "is mounted twice: remove one"
	case f.mode > 0o777:
		return fmt.Sprintf("has the mode %o: write one from 0000 to 0777", f.mode)
	case !IsText(string(f.text)):
		return "is not text in UTF-8: encode it, or put it into the image"
	case f.isSecret && len(f.text) > maxSecretBytes:
		return "is larger than the 64 KiB of a secret: put it into a volume"
	}
	return ""
}

func (s *service) checkFileLimits() {
	size := 0
	for _, f := range s.Configuration.Files {
		size += len(f.Content)
	}
	if count := len(s.Configuration.Files); count > MaxFiles || size > MaxFileBytes {
		s.refuse(at("volumes"), "it has %d files with %d KiB, and may have %d with %d KiB: put some into the image",
			count, size>>10, MaxFiles, MaxFileBytes>>10)
		s.Configuration.Files = nil
	}
}
