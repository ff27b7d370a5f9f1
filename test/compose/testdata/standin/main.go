// Command standin is every program of a stand-in image. It passes as a health check, exits as a job once the test has
// inspected its container, and otherwise responds to HTTP on the ports in /ports until it is signalled.
package main

import (
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

func main() {
	isExec := os.Getppid() == 0 && os.Getpid() != 1
	if isExec {
		return
	}
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGUSR1)
	if os.Getenv("AS_JOB") != "" {
		go exitWhenInspected()
	}
	ports, _ := os.ReadFile("/ports")
	for port := range strings.FieldsSeq(string(ports)) {
		go serve(port)
	}
	<-stop
}

func exitWhenInspected() {
	for ; ; time.Sleep(100 * time.Millisecond) {
		if _, err := os.Stat("/inspected"); err == nil {
			os.Exit(0)
		}
	}
}

func serve(port string) {
	listener, err := net.Listen("tcp", ":"+port)
	for err == nil {
		var c net.Conn
		c, err = listener.Accept()
		if err == nil {
			go respond(c)
		}
	}
}

func respond(c net.Conn) {
	defer c.Close()
	_, _ = c.Read(make([]byte, 4096))
	_, _ = c.Write([]byte("HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"))
}
