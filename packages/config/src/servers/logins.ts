import { parseServer, SERVER_PASSWORD, SERVERS } from '@idunn/kernel';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { SERVER_LOGIN } from './program.ts';

type Bindings = ReadonlyMap<string, BindingDocument>;

/** Gives each secret that names a server the text of Idunn's URL there, before and after the password. */
export const withServerLogins = (bindings: Bindings): Bindings =>
  new Map(
    [...bindings].map(([target, bound]) => {
      const { binding } = bound;
      const logins = Object.entries(binding.secret).flatMap(([name, table]) => {
        const within = table.server && loginAt(bindings.get(table.server)?.binding, binding);
        return within ? [[name, { ...table, within }] as const] : [];
      });
      const secret = { ...binding.secret, ...Object.fromEntries(logins) };
      return [target, logins.length === 0 ? bound : { ...bound, binding: { ...binding, secret } }];
    }),
  );

/** Only the server's own binding can give its password away (I11). */
function loginAt(server: Binding | undefined, { target, node }: Binding) {
  const { kind } = parseServer(server?.source.server) ?? {};
  const isGranted = server?.credential?.some((one) => one.secret === SERVER_PASSWORD && one.targets.includes(target));
  if (!kind || SERVERS[kind].store === null || !isGranted || server?.node !== node || !server.route) return null;
  const { host, port } = server.route.listen;
  return { before: `${SERVERS[kind].store}://${SERVER_LOGIN}:`, after: `@${host}:${port}/${SERVER_LOGIN}` };
}
