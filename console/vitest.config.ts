import { defineConfig } from "vitest/config";

export default defineConfig({
  test: {
    // AS_CONSOLE is the URL of a node with a Docker host, which test/containers has started.
    include: process.env.AS_CONSOLE ? ["test/docker/*.test.ts"] : ["src/**/*.test.ts", "test/*.test.ts"],
    // Tests wait for conditions. The limits only end those that never come.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    expect: { poll: { timeout: 40_000, interval: 100 } },
    chaiConfig: { truncateThreshold: 1_000 },
    reporters: ["verbose"],
  },
});
