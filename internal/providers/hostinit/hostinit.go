// Package hostinit has the scripts that turn a machine into a Docker host, and builds user data from them.
package hostinit

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"encoding/hex"
	"regexp"
	"strings"
	"text/template"
)

// User is the user as which the nodes log in.
const User = "as-engine"

//go:embed scripts
var scripts embed.FS

// Script returns the text of a script. The script "prelude" must run before the others, and "apt" before
// those that install packages.
func Script(name string) (string, error) {
	text, err := scripts.ReadFile("scripts/" + name + ".sh")
	return string(text), err
}

var commentLine = regexp.MustCompile(`(?m)^\t*# .*\n`)

// compact returns a script without its comments. Clouds limit user data, and the rest of it is the user's.
func compact(name string) (string, error) {
	text, err := Script(name)
	return commentLine.ReplaceAllString(text, ""), err
}

// Proof returns the value that only the instance's machine is given. Any leader can derive it, also after a restore.
func Proof(key ed25519.PrivateKey, instance string) string {
	mac := hmac.New(sha256.New, key.Seed())
	mac.Write([]byte("host proof " + instance))
	return hex.EncodeToString(mac.Sum(nil))
}

// Boothook is what a new machine is told. Line is for authorized_keys. No field may contain a single quote.
type Boothook struct{ Instance, Line, Proof string }

// UserData returns a MIME message for cloud-init with the user's own data, if any, and the boothook. A cloud-config
// would not do: its keys and the user's would replace each other.
func (b Boothook) UserData(own string) (string, error) {
	hook := template.Must(template.New("").Funcs(template.FuncMap{"script": compact}).ParseFS(scripts, "*/boothook.sh"))
	var m strings.Builder
	m.WriteString("MIME-Version: 1.0\nContent-Type: multipart/mixed; boundary=as-" + b.Instance + "\n")
	boundary := "\n--as-" + b.Instance
	if own != "" {
		m.WriteString(boundary + "\n" + partOf(own))
	}
	m.WriteString(boundary + "\nContent-Type: text/cloud-boothook\nContent-Disposition: attachment; filename=as-host\n\n")
	err := hook.ExecuteTemplate(&m, "boothook.sh", b)
	return m.String() + boundary + "--\n", err
}

// partOf returns user data with MIME headers. cloud-init finds the type of plain text in its first line, and garbles
// what is not ASCII unless it is encoded.
func partOf(data string) string {
	if !strings.HasPrefix(data, "#") && strings.Contains(strings.ToLower(data), "mime-version:") {
		return data
	}
	return "Content-Type: text/plain\nContent-Transfer-Encoding: base64\n\n" +
		base64.StdEncoding.EncodeToString([]byte(data))
}
