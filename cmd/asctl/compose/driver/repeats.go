package driver

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// repeats finds the remarks that the last successful apply of a project has had too. Their hashes are in the user's
// cache directory. Without that file, every remark is new.
type repeats struct {
	file string
	last []string
	// isOmitted has the hashes of this command's remarks.
	isOmitted map[string]bool
}

func hashOfText(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text)))[:16] }

// readRepeats returns nil if the user has no cache directory.
func (p *project) readRepeats() *repeats {
	cache := p.Env("XDG_CACHE_HOME")
	if cache == "" {
		cache = filepath.Join(p.Env("HOME"), ".cache")
	}
	if !filepath.IsAbs(cache) {
		return nil
	}
	name := hashOfText(p.cluster.ClusterID + " " + p.namespace + " " + p.model.Name)
	r := &repeats{file: filepath.Join(cache, "asctl", "notes", name), isOmitted: map[string]bool{}}
	if len(p.cluster.Groups) > 0 {
		text, _ := os.ReadFile(r.file)
		r.last = strings.Fields(string(text))
	}
	return r
}

// withoutRepeats returns the remarks that are to be printed.
func (p *project) withoutRepeats(remarks []string) (news []string) {
	if p.repeats == nil {
		return remarks
	}
	for _, text := range remarks {
		hash := hashOfText(p.model.MaskText(text))
		isRepeat := slices.Contains(p.repeats.last, hash)
		p.repeats.isOmitted[hash] = isRepeat
		if !isRepeat {
			news = append(news, text)
		}
	}
	return news
}

func (p *project) noteRepeats() {
	if p.repeats != nil && slices.Contains(slices.Collect(maps.Values(p.repeats.isOmitted)), true) {
		p.Note("notes and warnings of the last apply still hold; --verbose repeats them")
	}
}

// save ignores failures, which only make the next apply longer.
func (r *repeats) save() {
	if r == nil {
		return
	}
	_ = os.MkdirAll(filepath.Dir(r.file), 0o700)
	_ = os.WriteFile(r.file, []byte(strings.Join(slices.Sorted(maps.Keys(r.isOmitted)), "\n")), 0o600)
}
