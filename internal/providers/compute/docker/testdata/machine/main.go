// Command machine is the only file in the image of the tests. It runs until it is asked to end.
package main

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"
)

func main() {
	if len(os.Args) == 2 && os.Args[1] == "check" {
		check()
	}
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, syscall.SIGTERM)
	if len(os.Args) == 4 && os.Args[1] == "run" {
		n, _ := strconv.Atoi(os.Args[3])
		os.Exit(run(os.Args[2], n, ended))
	}
	token, _ := os.ReadFile(os.Getenv("AS_TOKEN_FILE"))
	fmt.Print("instance ", os.Getenv("AS_INSTANCE"), " port ", os.Getenv("PORT"), " data ", os.Getenv("AS_USER_DATA"), " token ", string(token), "\n")
	if len(os.Args) == 3 {
		n, _ := strconv.Atoi(os.Args[2]) // the tests write numbers
		switch os.Args[1] {
		case "exit":
			os.Exit(n)
		case "warm": // exits with n when it is no longer warm
			for ; ; time.Sleep(10 * time.Millisecond) {
				if warm, err := os.ReadFile(os.Getenv("AS_WARM_FILE")); err != nil {
					os.Exit(1)
				} else if string(warm) == "false\n" {
					os.Exit(n)
				}
			}
		case "count": // lines; SIGUSR1 makes it fail
			count(n)
		case "listen": // port
			listen(n)
		case "fill": // MiB of memory
			for range n {
				page := make([]byte, 1<<20)
				for i := range page {
					page[i] = 1
				}
				filled = append(filled, page)
			}
		case "overfill": // children, one after the other, each beyond any limit of the tests
			for range n {
				_ = exec.Command("/proc/self/exe", "fill", "300").Run()
				time.Sleep(300 * time.Millisecond) // events within 100 ms count as one kill
			}
		case "note": // each signal with that number
			signal.Notify(ended, syscall.Signal(n))
			fmt.Println("ready")
			for s := range ended {
				fmt.Println("got", s)
			}
		case "ignore": // SIGTERM, for n seconds
			time.Sleep(time.Duration(n) * time.Second)
		case "spin": // milliseconds of each second
			gateway, _ := net.Dial("udp", "198.18.0.1:9")
			for {
				_, _ = gateway.Write([]byte("hello")) // it refuses the packet, which is traffic as well
				for until := time.Now().Add(time.Duration(n) * time.Millisecond / 10); time.Now().Before(until); {
				}
				time.Sleep(time.Duration(1000-n) * time.Millisecond / 10)
			}
		}
	}
	<-ended
	fmt.Fprintln(os.Stderr, "ended")
}

var filled [][]byte

// check is a HEALTHCHECK. It passes if the file /health has "ok".
func check() {
	health, _ := os.ReadFile("/health")
	if string(health) != "ok" {
		fmt.Println("not ready")
		os.Exit(1)
	}
	os.Exit(0)
}

func count(lines int) {
	fail := make(chan os.Signal, 1)
	signal.Notify(fail, syscall.SIGUSR1)
	var text []byte
	for n := range lines {
		text = fmt.Appendf(text, "line %d of the output\n", n)
	}
	_, _ = os.Stdout.Write(text)
	<-fail
	fmt.Print(strings.Repeat("é", 10_000), "\nno database\n\n")
	os.Exit(1)
}

// listen tells each client the instance's id.
func listen(port int) {
	l, err := net.Listen("tcp", ":"+strconv.Itoa(port))
	if err != nil {
		panic(err)
	}
	go func() {
		for {
			if c, err := l.Accept(); err == nil {
				_, _ = fmt.Fprint(c, os.Getenv("AS_INSTANCE"))
				_ = c.Close()
			}
		}
	}()
}

// run is a command that ends. It returns the exit code.
func run(name string, n int, ended <-chan os.Signal) int {
	switch name {
	case "sleep":
		<-ended
		return 128 + int(syscall.SIGTERM)
	case "yes":
		signal.Ignore(syscall.SIGPIPE)
		for ; ; time.Sleep(time.Millisecond) {
			_, _ = os.Stdout.Write(make([]byte, 32<<10))
		}
	case "seq":
		var text []byte
		for i := range n {
			text = fmt.Appendln(text, i+1)
		}
		_, _ = os.Stdout.Write(text)
		return 0
	case "flood": // fills all buffers, and exits with the number of pages modulo 251
		_ = syscall.SetNonblock(1, true)
		for until := time.Now().Add(500 * time.Millisecond); time.Now().Before(until); {
			if _, err := syscall.Write(1, make([]byte, 4096)); err == nil {
				n = (n + 1) % 251
			} else {
				time.Sleep(time.Millisecond)
			}
		}
	case "pages": // numbered lines of 1 KiB, after SIGUSR1
		start := make(chan os.Signal, 1)
		signal.Notify(start, syscall.SIGUSR1)
		fmt.Println("ready")
		<-start
		for i := range n {
			fmt.Printf("%01023d\n", i+1)
		}
		return 0
	case "cat":
		copied, _ := io.Copy(os.Stdout, os.Stdin)
		fmt.Fprint(os.Stderr, copied)
	}
	return n
}
