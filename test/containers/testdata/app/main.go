// Command app is the application of the tests. It connects to DATABASE first, if that is set, and exits if it is refused.
// It answers with its instance id. "app check" fails after a request for /break.
// /release and "app release" tell the variable RELEASE, which the image sets. The latter fails if it is "bad".
package main

import (
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) > 1 && os.Args[1] == "release" {
		fmt.Println("release", os.Getenv("RELEASE"))
		if os.Getenv("RELEASE") == "bad" {
			os.Exit(1)
		}
		return
	}
	if len(os.Args) > 1 {
		if _, err := os.Stat("/broken"); err == nil {
			log.Fatal("the cache is broken")
		}
		return
	}
	if url := os.Getenv("DATABASE"); url != "" {
		if response, err := http.Get(url); err != nil || response.StatusCode != http.StatusOK {
			log.Fatal("no database")
		}
	}
	http.HandleFunc("/break", func(http.ResponseWriter, *http.Request) { _ = os.WriteFile("/broken", nil, 0o600) })
	http.HandleFunc("/release", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, os.Getenv("RELEASE")) })
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, os.Getenv("AS_INSTANCE")) })
	go func() { log.Fatal(http.ListenAndServe(":8080", nil)) }()
	log.Print("listening")
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	<-stop
}
