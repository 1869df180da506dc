import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { type AttendedTarget, addAttended } from '../../../tests/e2e/lib/attended.ts';
import type { Fleet } from '../../../tests/e2e/lib/fleet.ts';
import { ask } from '../../../tests/e2e/lib/world.ts';

/** Has a running `tenant.mjs` do something; fails where its user may not. */
export type Tenant = <T>(act: string, ...words: readonly unknown[]) => Promise<T>;

/** One root daemon's fleet, beside a service of another fleet. */
export interface Server {
  readonly fleet: Fleet;
  /** Whether its Idunn has the protections; the control's has none of them. */
  readonly isProtected: boolean;
  readonly neighbour: Tenant;
  /** The neighbour's state, with a file `private`. */
  readonly neighbourFiles: string;
}

/** A directory that everybody may write, as /tmp. */
export const dropOf = ({ work }: Fleet): string => join(work, 'drop');

export const tenantUrl = ({ url }: Fleet): string => `http://127.0.0.1:${Number(new URL(url).port) + 19}`;

export const tenantOf =
  (fleet: Fleet): Tenant =>
  async <T>(...act: readonly unknown[]) => {
    const { status, body } = await ask(tenantUrl(fleet), `/?act=${encodeURIComponent(JSON.stringify(act))}`);
    assert.equal(status, 200, `${JSON.stringify(act)}: ${body}`);
    return JSON.parse(body) as T;
  };

/** Binds `tenant.mjs`, with a directory `uploads` in the state root. */
export async function bindTenant(fleet: Fleet, root: string, more: Partial<AttendedTarget>): Promise<void> {
  mkdirSync(dropOf(fleet), { recursive: true });
  chmodSync(dropOf(fleet), 0o1777);
  mkdirSync(join(root, 'uploads'), { recursive: true });
  await addAttended(fleet, {
    target: 'tenant',
    files: { 'tenant.mjs': readFileSync(new URL('tenant.mjs', import.meta.url), 'utf8') },
    health: 'kind = "http"\npath = "/"\ninterval_ms = 1000\ntimeout_ms = 1000',
    recipe: '\n[state]\nschema = "tenant/1"\n\n[[state.store]]\nid = "uploads"\nkind = "files"\npath = "uploads"\n',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port: Number(new URL(tenantUrl(fleet)).port),
    ...more,
    service: `path = "tenant.mjs"
interpreter = "node"
args = [{ slot = "endpoint-port" }, { slot = "state-path:uploads" }, "${dropOf(fleet)}"]
protocol = "http"
routed = true
${more.service ?? ''}`,
    binding: `\n[state]\nroot = "${root}"\n${more.binding ?? ''}`,
  });
}

export async function deploy(fleet: Fleet, target: string): Promise<void> {
  const { code, outcome } = await fleet.up(target);
  assert.equal(code, 0, JSON.stringify(outcome));
}

export async function statusOf({ client }: Fleet, target: string) {
  const status = await client.status();
  const found = status.ok ? status.value.targets.find((one) => one.target === target) : undefined;
  assert.ok(found?.admitted, `${target} is admitted`);
  return { ...found, admitted: found.admitted };
}
