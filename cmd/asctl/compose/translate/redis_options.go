package translate

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// This file reads the options of a Redis or Valkey server from its service's command and files. They tell whether the scripts
// that back it up and restore it can log in, whether it saves data at all, and whether an edit would make it load another file.
//
// There are two readers. readRedisOptions is strict: it gives up with a reason if a script or an unknown file could add
// options. findRedisOption searches any text for a single option, so it also works for a server that a script starts, but its
// result is a best guess.

var (
	redisServer = regexp.MustCompile(`^(\S*/)?(redis|valkey)-server$`)
	// redisObstacle matches the options that may keep the backup's dump and restore scripts from logging in or replicating.
	redisObstacle = regexp.MustCompile(`^--(include|aclfile|user|rename-command|tls-port|(replica|slave)of|cluster-enabled|sentinel)$`)
	// variableInCommand matches $NAME, ${NAME} and ${NAME:-FALLBACK}.
	variableInCommand = regexp.MustCompile(`\$\{?(\w+)(?::-([^}]*))?\}?`)
)

// redisOptions has the words that follow each option of a server, from its configuration file and then its command.
type redisOptions map[string][]string

// readRedisOptions returns the server's options, or why the files do not show how the scripts can log in.
func readRedisOptions(c *pb.Configuration, secrets []Secret) (_ redisOptions, obstacle string) {
	words, isPlain := redisArguments(c)
	if !isPlain {
		return nil, "a script starts it"
	}
	options := redisOptions{}
	var name string
	for _, word := range words {
		switch {
		case strings.HasPrefix(word, "--"): // the server also takes an option and its value in one word
			fields := strings.Fields(word)
			name = fields[0]
			options[name] = append(options[name], fields[1:]...)
		case name == "":
			text := fileText(c, secrets, word)
			if text == "" {
				return nil, "its configuration file is not among the Compose files"
			}
			options.addFile(text)
		default:
			options[name] = append(options[name], word)
		}
	}
	if n := slices.IndexFunc(sortedKeys(options), redisObstacle.MatchString); n >= 0 {
		return nil, "it has the option " + sortedKeys(options)[n]
	}
	return options, ""
}

// fileText returns the content of a file of the configuration, or "" if it is unknown.
func fileText(c *pb.Configuration, secrets []Secret, target string) string {
	if n := slices.IndexFunc(secrets, func(s Secret) bool { return s.Path == target }); n >= 0 {
		return string(secrets[n].Value)
	}
	if n := slices.IndexFunc(c.Files, func(f *pb.File) bool { return f.Path == target }); n >= 0 {
		return c.Files[n].Content
	}
	return ""
}

func (o redisOptions) addFile(text string) {
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if len(fields) < 2 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		name := "--" + strings.ToLower(fields[0])
		for _, value := range fields[1:] {
			o[name] = append(o[name], strings.Trim(value, `"'`))
		}
	}
}

func (o redisOptions) last(name string) string {
	if len(o[name]) == 0 {
		return ""
	}
	return o[name][len(o[name])-1]
}

// RedisSavesNothing reports whether the configuration shows that its Redis writes no file.
func RedisSavesNothing(c *pb.Configuration) bool {
	options, _ := readRedisOptions(c, nil)
	return options.savesNothing()
}

// RedisSavesSnapshots reports whether the configuration shows that its Redis saves snapshots. It then saves one when it stops.
func RedisSavesSnapshots(c *pb.Configuration) bool {
	options, obstacle := readRedisOptions(c, nil)
	_, isSet := options["--save"]
	return obstacle == "" && (!isSet || strings.Trim(options.last("--save"), `"'`) != "")
}

// RedisAppends reports whether the configuration turns appendonly on.
func RedisAppends(c *pb.Configuration) bool {
	return strings.EqualFold(findRedisOption(c, "appendonly"), "yes")
}

// RedisFile returns the name of the file that the configuration's Redis loads at its start.
func RedisFile(c *pb.Configuration) string {
	option := func(name, usual string) string { return cmp.Or(findRedisOption(c, name), usual) }
	if RedisAppends(c) {
		return path.Join(option("appenddirname", "appendonlydir"), option("appendfilename", "appendonly.aof"))
	}
	return option("dbfilename", "dump.rdb")
}

// RedisClient returns the command that connects to the configuration's Redis from within its container.
func RedisClient(c *pb.Configuration) string {
	if port := findRedisOption(c, "port"); port != "" {
		return "redis-cli -p " + port
	}
	return "redis-cli"
}

// findRedisOption returns the last value of an option, even in a script, a variable or a configuration file.
func findRedisOption(c *pb.Configuration, option string) string {
	command := variableInCommand.ReplaceAllStringFunc(strings.Join(slices.Concat(c.Command, c.Args), " "), func(use string) string {
		parts := variableInCommand.FindStringSubmatch(use)
		return cmp.Or(c.Env[parts[1]], parts[2], use)
	})
	var texts []string
	for _, f := range c.Files {
		if command == "" || strings.Contains(command, path.Base(f.Path)) {
			texts = append(texts, f.Content)
		}
	}
	for _, name := range sortedKeys(c.Env) {
		texts = append(texts, c.Env[name])
	}
	withValue := regexp.MustCompile(`(?im)(?:^[ \t]*|--)` + option + `["']?\s+["']?([\w.-]+)`)
	found := withValue.FindAllStringSubmatch(strings.Join(append(texts, command), "\n"), -1)
	if len(found) == 0 {
		return ""
	}
	return found[len(found)-1][1]
}

// redisArguments returns the arguments of the Redis server, also from within "sh -c". isPlain is false if the command is more
// than one call of the server, since the dump script would then not read the same arguments.
func redisArguments(c *pb.Configuration) (_ []string, isPlain bool) {
	words := slices.Concat(c.Command, c.Args)
	if len(words) == 3 && words[1] == "-c" {
		lines := commandLines(c)
		oneLine := strings.TrimRight(strings.ReplaceAll(words[2], "\\\n", ""), "\n")
		if len(lines) != 1 || strings.ContainsAny(oneLine, ";&|<>\n") {
			return nil, false
		}
		words = slices.DeleteFunc(slices.Clone(lines[0].words), func(word string) bool { return word == "exec" })
	}
	if len(words) == 0 || strings.HasPrefix(words[0], "-") {
		return words, true
	}
	return words[1:], redisServer.MatchString(words[0])
}

// savesNothing reports whether snapshots and the append-only file are both off. It is false if a shell variable appears outside
// the password, since that may expand to further options.
func (o redisOptions) savesNothing() bool {
	hasVariable := strings.Count(fmt.Sprint(o), "$") > strings.Count(fmt.Sprint(o["--requirepass"]), "$")
	appends := slices.ContainsFunc(o["--appendonly"], func(value string) bool { return value != "no" })
	return slices.Equal(o["--save"], []string{""}) && !appends && !hasVariable
}
