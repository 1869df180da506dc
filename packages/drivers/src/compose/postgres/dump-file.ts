import { open } from 'node:fs/promises';

/** How much of a dump is searched for the roles, which come first. */
const ROLES_LIMIT_BYTES = 8 * 1_024 ** 2;
const END = '-- PostgreSQL database cluster dump complete';
const END_BYTES = 512;

/**
 * Checks that a dump is complete, and comments out the statements that drop and create initdb's superuser. Those two
 * always fail. Without them, the load can treat every error as fatal.
 */
export async function makeLoadable(file: string, superuser: string): Promise<void> {
  await using dump = await open(file, 'r+');
  const { size } = await dump.stat();
  const read = async (position: number, bytes: number): Promise<Buffer> =>
    (await dump.read(Buffer.alloc(bytes), 0, bytes, position)).buffer;
  if (!(await read(Math.max(0, size - END_BYTES), END_BYTES)).includes(END)) throw new Error('the dump is cut short');
  const head = await read(0, Math.min(size, ROLES_LIMIT_BYTES));
  for (const statement of ['DROP ROLE IF EXISTS', 'CREATE ROLE']) {
    const at = head.indexOf(`\n${statement} "${superuser.replaceAll('"', '""')}";\n`);
    if (at === -1) throw new Error(`the dump lacks the role ${superuser}`);
    await dump.write('--', at + 1);
  }
}
