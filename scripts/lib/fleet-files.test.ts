import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { freePorts } from './fleet-files.mjs';

/** The quickstart runs on the Node that runs npm, which may be older than the one that runs the tests. */
const MACHINES_NODE = process.env['npm_node_execpath'] ?? process.execPath;

test("the machine's own Node does not get a block of ports that a test has reserved", async () => {
  const reserved = await freePorts(0);
  const module = JSON.stringify(import.meta.resolve('./fleet-files.mjs'));
  const script = `import(${module}).then(({ freePorts }) => freePorts(0)).then(({ from }) => console.log('' + from))`;
  const other = Number(execFileSync(MACHINES_NODE, ['-e', script], { encoding: 'utf8' }));
  assert.ok(other > 0);
  assert.notEqual(other, reserved.from);
});
