import { ok } from '@idunn/kernel';
import { orMysqlRefusal, withSession } from './connection.ts';
import { clientWords, findMysqlProgram, versionOf } from './programs.ts';
import { parseAdminUrl } from './url.ts';

/** How to start the server's client on a program's URL. `copy` makes a file of certificates readable for it. */
export async function mysqlClientOf(url: string, copy: (file: string) => Promise<string>) {
  const parsed = parseAdminUrl(url, 'mysql');
  if (!parsed.ok) return parsed;
  const login = parsed.value;
  const version = await orMysqlRefusal(login, () => withSession(login, versionOf));
  const program = version.ok ? await findMysqlProgram('client', version.value, process.env['PATH']) : version;
  if (!program.ok) return program;
  const shown = { ...login, ...(login.authority && { authority: await copy(login.authority) }) };
  const { argv, variables } = clientWords(program.value, shown);
  return ok({
    argv: [program.value.file, ...argv, `--database=${new URL(url).pathname.slice(1)}`] as const,
    variables,
  });
}
