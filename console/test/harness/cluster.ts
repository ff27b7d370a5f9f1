import { type ChildProcess, execFile, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { Event, Group, Cluster as Status } from "../../src/api/types";

/** The directory of asserver and asctl. The console under test is the bundle that this asserver was built with. */
const programs = resolve(process.env.AS_BIN ?? "../bin");

/** until returns the first result of `check` that is not falsy. An error counts as "not yet". */
export async function until<T>(what: string, check: () => Promise<T>, timeout = 60_000): Promise<NonNullable<T>> {
  let cause: unknown;
  for (const end = Date.now() + timeout; Date.now() < end; await sleep(100)) {
    try {
      const result = await check();
      if (result) return result;
    } catch (error) {
      cause = error;
    }
  }
  throw new Error(`gave up waiting until ${what}`, { cause });
}

/** Node is one asserver, on a loopback address of its own. */
export class Node {
  private process?: ChildProcess;
  readonly id: string;
  readonly host: string;
  readonly url: string;
  private readonly directory: string;

  constructor(id: string, host: string, directory: string) {
    this.id = id;
    this.host = host;
    this.url = `https://${host}:17480`;
    this.directory = directory;
  }

  get running(): boolean {
    return this.process?.exitCode === null && this.process.signalCode === null;
  }

  start(): void {
    if (this.running) return;
    const log = openSync(join(this.directory, `${this.id}.log`), "a");
    this.process = spawn(join(programs, "asserver"), ["--config", `${this.id}.yaml`], {
      cwd: this.directory,
      stdio: ["ignore", log, log],
    });
    closeSync(log);
  }

  async kill(): Promise<void> {
    if (this.running && this.process?.kill("SIGKILL")) await once(this.process, "exit");
  }
}

/** Further keys of the nodes' configuration. */
interface Settings {
  tls?: object;
  auth?: object;
}

/**
 * Cluster is three nodes with TLS and access control. `providers` is that key of their configuration, in which
 * NODE stands for the address of each node.
 */
export class Cluster {
  readonly directory = mkdtempSync(join(tmpdir(), "as-console-"));
  readonly nodes: [Node, Node, Node];
  /** The token of an administrator. */
  admin = "";
  private agent?: Agent;

  private constructor() {
    const network = `127.${randomInt(100, 200)}.${randomInt(256)}`;
    const node = (n: number) => new Node(`n${n}`, `${network}.${n}`, this.directory);
    this.nodes = [node(1), node(2), node(3)];
    process.once("exit", () => void this.stop());
  }

  static async start(providers: object, settings: Settings = {}): Promise<Cluster> {
    const cluster = new Cluster();
    try {
      await cluster.found(providers, settings);
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  private async found(providers: object, settings: Settings): Promise<void> {
    await this.run(["tls", "init", "--dir", "pki", "--cluster", "main"]);
    for (const node of this.nodes) {
      const { id, host } = node;
      await this.run(["tls", "issue", "node", id, "--dir", "pki", "--host", host]);
      const configuration = {
        "node-id": id,
        "data-dir": id,
        "grpc-addr": `${host}:17400`,
        "http-addr": `${host}:17480`,
        "raft-addr": `${host}:17490`,
        "initial-cluster": this.nodes.map((n) => `${n.id}=${n.host}:17490`).join(),
        "disk-timeout": "60s",
        tls: {
          "cert-file": `pki/${id}.pem`,
          "key-file": `pki/${id}-key.pem`,
          "ca-file": "pki/ca.pem",
          ...settings.tls,
        },
        auth: settings.auth,
        providers,
      };
      writeFileSync(join(this.directory, `${id}.yaml`), JSON.stringify(configuration).replaceAll("NODE", host));
    }
    this.agent = new Agent({ ca: this.read("pki/ca.pem"), keepAlive: true });
    await this.heal().catch((cause) => {
      throw new Error(`the cluster does not start:\n${this.read("n1.log")}`, { cause });
    });
    this.admin = (await this.asctl("auth", "bootstrap", "--secret-file", "n1/bootstrap-token")).trim();
    writeFileSync(join(this.directory, "token"), this.admin, { mode: 0o600 });
  }

  /** heal starts the nodes that are down, and waits until all are ready. */
  async heal(): Promise<void> {
    for (const node of this.nodes) node.start();
    for (const node of this.nodes) {
      await until(`${node.id} is ready`, async () => (await this.send(node, "/readyz")).resume().statusCode === 200);
    }
  }

  async stop(): Promise<void> {
    const ended = this.nodes.map((node) => node.kill());
    this.agent?.destroy();
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 });
    await Promise.all(ended);
  }

  private read(file: string): string {
    return readFileSync(join(this.directory, file), "utf8");
  }

  /** The file of the cluster's authority. */
  get authority(): string {
    return join(this.directory, "pki/ca.pem");
  }

  private get any(): Node {
    return this.nodes.find((node) => node.running) ?? this.nodes[0];
  }

  private async run(args: string[]): Promise<string> {
    // No context or variable of the user's own asctl applies.
    const options = { cwd: this.directory, env: { HOME: this.directory } };
    return (await promisify(execFile)(join(programs, "asctl"), args, options)).stdout;
  }

  /** asctl runs a command as the administrator. It throws unless the exit code is 0. */
  asctl(...args: string[]): Promise<string> {
    const token = this.admin ? ["--token-file", "token"] : [];
    return this.run(["--addr", `${this.any.host}:17400`, "--ca-cert", "pki/ca.pem", ...token, ...args]);
  }

  async apply(...documents: object[]): Promise<void> {
    writeFileSync(join(this.directory, "manifest.yaml"), documents.map((d) => JSON.stringify(d)).join("\n---\n"));
    await this.asctl("apply", "-f", "manifest.yaml");
  }

  private send(node: Node, path: string, body?: object) {
    const headers = {
      "Content-Type": "application/json",
      ...(this.admin && { Authorization: `Bearer ${this.admin}` }),
    };
    const options = { method: body ? "POST" : "GET", headers, agent: this.agent };
    return new Promise<IncomingMessage>((resolve, reject) => {
      request(node.url + path, options, resolve)
        .on("error", reject)
        .end(body && JSON.stringify(body));
    });
  }

  /** api sends a GET, or a POST if there is a body, as the administrator. The path is below /v1. */
  async api<T>(path: string, body?: object): Promise<T> {
    const response = await this.send(this.any, `/v1/${path}`, body);
    const result = await json(response);
    if (response.statusCode !== 200) throw new Error(`${path}: ${JSON.stringify(result)}`);
    return result as T;
  }

  /** events returns the events of a group so far. */
  async events(group: string): Promise<Event[]> {
    const watch = (after: number) => this.send(this.any, `/v1/events:watch?namespace=-&afterIndex=${after}`);
    const newest = Number((await watch(-1)).destroy().headers["as-event-index"]);
    const [response, events] = [await watch(0), [] as Event[]];
    for await (const line of createInterface(response)) {
      const event: Event = JSON.parse(line).result;
      if (event.group === group) events.push(event);
      if (Number(event.index) >= newest) break;
    }
    response.on("error", () => {}).destroy();
    return events;
  }

  group(id: string): Promise<Group> {
    return this.api(`namespaces/default/groups/${id}`);
  }

  async setDesired(id: string, desiredCapacity: number): Promise<void> {
    await this.api(`namespaces/default/groups/${id}:setDesiredCapacity`, { desiredCapacity });
  }

  /** roles returns the leader and the two other nodes. */
  async roles(): Promise<[leader: Node, follower: Node, other: Node]> {
    const leader = await until("a node leads", async () => {
      const status = await this.api<Status>("cluster");
      return this.nodes.find((node) => node.id === status.leader && node.running);
    });
    return [leader, ...(this.nodes.filter((node) => node !== leader) as [Node, Node])];
  }
}

/** manifest returns one document for `apply`. The name is ID, or GROUP/ID. */
export function manifest(kind: string, name: string, spec: object): object {
  const [id, group] = name.split("/").reverse();
  return { kind, metadata: { name: id, group }, spec };
}
