package apply_test

import (
	"testing"

	"github.com/asctl/as/cmd/asctl/compose/apply"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const builtWeb = "as.internal/shop/web:0123456789ab"

func TestAServiceIsBuiltIfItNamesNoImageOrWithTheFlag(t *testing.T) {
	const services = `web: {build: ., image: "team/shop"}, worker: {image: "docker.io/team/shop:latest"}, db: {image: postgres},
  api_v2: {build: api}, cron: {image: shop-api_v2}`
	images := func(w *world) (images []string) {
		for _, s := range w.translate(services).Services {
			images = append(images, s.Configuration.Image)
		}
		return images
	}
	w := newWorld(t)
	w.want(images(w), "[as.internal/shop/api-v2 as.internal/shop/api-v2 postgres team/shop docker.io/team/shop:latest]")
	w.want(w.translate(services).Warnings, "add --build")
	w.request.Flags.Build = true
	w.want(images(w), "postgres as.internal/shop/web as.internal/shop/web]")
	w.request.Flags.Images = []string{"api_v2=registry.test/api:1"}
	w.want(images(w), "[registry.test/api:1 shop-api_v2 postgres")
	w.request.Flags.Images = []string{"api_v2=" + builtWeb}
	w.want(images(w), "["+builtWeb+" "+builtWeb+" postgres")
}

func TestAWorkerDoesNotTurnToARegistryWithItsApplication(t *testing.T) {
	const services = `web: {build: .}, worker: {image: shop-web}`
	w := newWorld(t)
	w.request.Flags.Built = map[string]string{"web": builtWeb, "worker": builtWeb}
	w.run(services)
	w.request = apply.Request{}
	w.request.Flags.Images = []string{"web=registry.test/shop:2"}
	w.want(w.plan(services).Refusals, "service worker runs an image that was built for it, and would pull shop-web")
}

func TestAWorkerDoesNotTurnToARegistryWhenItsBuilderIsInactive(t *testing.T) {
	w := newWorld(t)
	w.request.Flags.Built = map[string]string{"web": builtWeb, "worker": builtWeb}
	w.run(`web: {build: .}, worker: {image: shop-web}`)
	w.request = apply.Request{}
	w.want(w.plan(`web: {build: ., profiles: [site]}, worker: {image: shop-web}`).Refusals, "would pull shop-web instead: add --profile site")
}

func TestABaseThatOnlyComposeBuildsHasThePlatformAndHidesItsArguments(t *testing.T) {
	for _, keys := range []string{"image: app", "profiles: [build]"} {
		w := newWorld(t)
		w.Hosts = []*pb.Host{{Provider: "containers", Architecture: "arm64"}}
		w.environment = []string{"NPM_TOKEN=correct-horse"}
		project := w.translate(`base: {build: {context: ., args: [NPM_TOKEN]}, ` + keys + `}, web: {build: .}`)
		w.want(string(apply.BuildOverride(project, &w.Cluster, nil)), "\"base\":\n    platform: \"linux/arm64\"")
		var hidden []string
		for _, s := range project.Buildable {
			for _, value := range s.Hidden {
				hidden = append(hidden, string(value))
			}
		}
		w.want(hidden, "[correct-horse]")
	}
}

func TestABaseFollowsThePlatformOfWhatIsBuiltOnIt(t *testing.T) {
	w := newWorld(t)
	w.Hosts = []*pb.Host{{Provider: "containers", Architecture: "arm64"}}
	project := w.translate(`base: {build: ., profiles: [build]}, web: {build: ., platform: linux/amd64}`)
	override := apply.BuildOverride(project, &w.Cluster, map[string]string{"web": "tag"})
	w.want(string(override), "\"base\":\n    platform: \"linux/amd64\"")
}

func TestAPushedImageInTheFileNeedsNoBuildFlag(t *testing.T) {
	const services = `web: {build: ., image: "` + builtWeb + `"}`
	w := newWorld(t)
	w.run(services)
	w.want(w.plan(services).Refusals, "")
}

func TestAForgottenBuildFlagIsRefused(t *testing.T) {
	const services = `web: {build: ., image: shop}, worker: {image: shop}`
	w := newWorld(t)
	w.request.Flags.Build = true
	w.request.Flags.Built = map[string]string{"web": builtWeb, "worker": builtWeb}
	w.run(services)
	w.want(w.plan(services).Refusals, "")
	w.want(w.plan(services).Notes, "not checked: the builds of web;")

	w.request = apply.Request{}
	w.want(w.plan(services).Refusals, "service web runs an image that was built for it, and would pull shop instead: add --build")
	w.want(w.plan(services).Refusals, "--image worker=shop")
	w.request.Flags.Images = []string{"web=shop", "worker=shop"}
	w.want(w.plan(services).Refusals, "")
}

func TestABuildInPlaceOfAPullGetsAWarning(t *testing.T) {
	w := newWorld(t)
	w.run(`web: {image: "registry.test/shop:1"}`)
	w.want(w.plan(`web: {build: .}`).Warnings, "service web runs registry.test/shop:1, and gets an image that is built")
}

func TestABuildIsForTheArchitectureOfItsHosts(t *testing.T) {
	w := newWorld(t)
	w.Hosts = nil
	for _, architecture := range []string{"amd64", "arm64", "arm64"} {
		w.Hosts = append(w.Hosts, &pb.Host{Provider: "containers", Architecture: architecture})
	}
	for service, want := range map[string]string{
		`{build: .}`:                        `platform: "linux/arm64"`,
		`{build: ., platform: linux/amd64}`: `platform: "linux/amd64"`,
		`{build: ., x-as: {hostSelector: {as.architecture: amd64}}}`:   `platform: "linux/amd64"`,
		`{build: {context: ., platforms: [linux/amd64, linux/arm64]}}`: `platforms: !override ["linux/arm64"]`,
	} {
		w.want(string(apply.BuildOverride(w.translate("web: "+service), &w.Cluster, nil)), want)
	}
}

func TestFurtherHostsDoNotChangeTheArchitectureOfABuild(t *testing.T) {
	w := newWorld(t)
	web := w.translate("web: {build: .}").Services[0]
	w.Hosts = []*pb.Host{{Name: "hosts/first", Provider: "containers", Architecture: "amd64"}}
	addTwo := func(rented *pb.BoughtHost) {
		h := &pb.Host{Provider: "containers", Architecture: "arm64", Bought: rented}
		w.Hosts = append(w.Hosts, h, h)
	}
	addTwo(&pb.BoughtHost{})
	w.want(w.PlatformFor(web), "linux/amd64")
	addTwo(nil)
	w.want(w.PlatformFor(web), "linux/arm64")
	w.Placement = map[string][]string{"web": {"first"}}
	w.want(w.PlatformFor(web), "linux/amd64")
}

func TestABuildGetsAnotherLocalNameIfComposeWouldFail(t *testing.T) {
	w := newWorld(t)
	w.request.Flags.Build = true
	var names []string
	for _, s := range w.translate(`a: {build: ., image: app}, b: {build: ., image: "app:latest"}, c: {build: .}, WebApp: {build: .}`).Services {
		names = append(names, s.Name+"="+s.LocalName)
	}
	w.want(names, "[WebApp=shop-webapp a= b=shop-b c=]")
}

func TestEqualBuildsAreBuiltOnce(t *testing.T) {
	w := newWorld(t)
	project := w.translate(`a: {build: .}, b: {build: {context: ./, dockerfile: Dockerfile}}, c: {build: {context: ., target: c}},
  d: {build: ., platform: linux/riscv64}, e: {build: .}, f: {build: {context: ., additional_contexts: {base: "service:e"}}}`)
	var sets []string
	for _, set := range apply.EqualBuilds(project, &w.Cluster) {
		names := ""
		for _, s := range set {
			names += s.Name
		}
		sets = append(sets, names)
	}
	w.want(sets, "[ab c d e f]")
	w.want(string(apply.BuildOverride(project, &w.Cluster, map[string]string{"a": "tag"})), `tags: ["tag", "shop-b"]`)
}
