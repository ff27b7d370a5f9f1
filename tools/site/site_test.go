package main

import (
	"io/fs"
	"net/url"
	"os"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/net/html"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

func TestOnlyLinksThatLeaveTheManualLeadToTheRepository(t *testing.T) {
	kept := "[a](tour.md) [b](../setup/hosts.md#drain) `[c](../../x)`\n```\n[d](../../y)\n```\n"
	got := linkToRepository("guide/compose.md", kept+"[`e`](../../README.md#limits)")
	if want := kept + "[`e`](" + repositoryURL + "README.md#limits)"; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestTranscriptsTellCommandsFromOutput(t *testing.T) {
	short := strings.NewReplacer(`<span class="prompt">`, "(", `<span class="command">`, "(", "</span>", ")")
	for transcript, want := range map[string]string{
		"you$ ls\n<b>\nn1# id\n":       "(you$ )(ls\n)&lt;b&gt;\n(n1# )(id\n)",
		"$ a \\\n  b\n# output\n":      "($ )(a \\\n)(  b\n)# output\n",
		"$ cat <<END\n$ a\nEND\nout\n": "($ )(cat &lt;&lt;END\n)($ a\n)(END\n)out\n",
	} {
		const rest = "\n\n```sh\n$ a\n```\n"
		got := short.Replace(renderTranscripts("```console\n" + transcript + "```" + rest))
		if got != `<pre class="transcript"><code>`+want+"</code></pre>"+rest {
			t.Errorf("%q becomes %q, want the code %q", transcript, got, want)
		}
	}
}

func TestAnIndexMustListEachPage(t *testing.T) {
	if _, err := navigation(os.DirFS("../../docs"), "."); err != nil {
		t.Error(err)
	}
	for _, forgotten := range []string{"guide/new.md", "new/README.md"} {
		docs := fstest.MapFS{
			"README.md":       {Data: []byte("- [Guide](guide/README.md): first steps.\n")},
			"guide/README.md": {},
			forgotten:         {},
		}
		if _, err := navigation(docs, "."); err == nil || !strings.Contains(err.Error(), forgotten) {
			t.Errorf("without a line for %s: %v", forgotten, err)
		}
	}
}

func TestTheSite(t *testing.T) {
	tier.Soak(t, "manual")
	contracttest.NeedProgram(t, "mkdocs", "mkdocs-material")
	site := t.TempDir()
	if err := build("../..", site); err != nil {
		t.Fatal(err)
	}
	t.Run("links", func(t *testing.T) { checkLinks(t, os.DirFS(site)) })
	t.Run("search", func(t *testing.T) { checkSearch(t, site) })
}

// elements returns the elements of an HTML document.
func elements(t *testing.T, document []byte) (all []*html.Node) {
	root, err := html.Parse(strings.NewReader(string(document)))
	if err != nil {
		t.Fatal(err)
	}
	for node := range root.Descendants() {
		if node.Type == html.ElementNode {
			all = append(all, node)
		}
	}
	return all
}

func attribute(node *html.Node, name string) string {
	for _, a := range node.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

// checkLinks follows each link within the site or to the repository, and fails if a page loads something from another host.
func checkLinks(t *testing.T, site fs.FS) {
	places := map[string]bool{} // files, and anchors in the form file#id
	pages := map[string][]*html.Node{}
	fs.WalkDir(site, ".", func(name string, _ fs.DirEntry, _ error) error {
		places[name] = true
		if path.Base(name) == "index.html" {
			document, _ := fs.ReadFile(site, name)
			pages[name] = elements(t, document)
			for _, element := range pages[name] {
				places[name+"#"+attribute(element, "id")] = true
			}
		}
		return nil
	})
	if len(pages) < 50 {
		t.Fatalf("the site has %d pages", len(pages))
	}
	for name, all := range pages {
		for _, element := range all {
			link := attribute(element, "href") + attribute(element, "src")
			target, err := url.Parse(link)
			switch {
			case err != nil:
				t.Errorf("%s: %v", name, err)
			case target.IsAbs() && element.Data != "a":
				t.Errorf("%s loads %s", name, link)
			case strings.HasPrefix(link, repositoryURL):
				file, _, _ := strings.Cut(strings.TrimPrefix(link, repositoryURL), "#")
				if _, err := os.Stat("../../" + file); err != nil {
					t.Errorf("%s: %v", name, err)
				}
			case !target.IsAbs() && !places[place(name, target)]:
				t.Errorf("%s links to %s, which the site lacks", name, link)
			}
		}
	}
}

// place returns the file and the anchor to which a relative link of a page leads.
func place(page string, link *url.URL) string {
	file := path.Join(path.Dir(page), link.Path)
	if path.Ext(file) == "" || file == "." {
		file = path.Join(file, "index.html")
	}
	if link.Fragment != "" {
		return file + "#" + link.Fragment
	}
	return file
}
