import { randomBytes } from 'node:crypto';
import { scramVerifier } from '@idunn/kernel';

const PASSWORD_BYTES = 24;
const FOREIGN = 'exists already, and this fleet did not create it';

export interface AdminOrder {
  /** Has only letters, digits and dashes. */
  readonly stateId: string;
  readonly port: number;
  /** Tells this fleet from others that use the server. */
  readonly fleet: string;
  /** Takes the role over even if this fleet did not create it. */
  readonly replace: boolean;
}

export interface NewAdmin {
  /** The name of the role, and of its database. */
  readonly role: string;
  readonly url: string;
  /** For psql as a superuser. It is safe to repeat, and holds only a hash of the password. */
  readonly script: string;
}

/** Idunn's login for one service. Each service has its own, so a new password never locks another one out. */
export function newAdmin({ stateId, port, fleet, replace }: AdminOrder): NewAdmin {
  const [role, password] = [`idunn_${stateId}`, randomBytes(PASSWORD_BYTES).toString('hex')];
  const [name, text, mark] = [`"${role}"`, literal(role), literal(`Idunn: ${fleet.replaceAll(/[^\w ./-]/g, '?')}`)];
  const guard = `
  ELSIF shobj_description(${literal(name)}::regrole, 'pg_authid') IS DISTINCT FROM ${mark} THEN
    RAISE 'the role % ${FOREIGN}', ${text};`;
  const script = `\\set ON_ERROR_STOP on
\\set VERBOSITY terse
DO $idunn$ BEGIN
  IF current_setting('port')::int <> ${port} THEN
    RAISE WARNING 'this server has port %, and Idunn will connect to ${port}', current_setting('port');
  END IF;
  IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = ${text}) THEN
    CREATE ROLE ${name};${replace ? '' : guard}
  END IF;
  ALTER ROLE ${name} LOGIN NOSUPERUSER CREATEROLE CREATEDB PASSWORD ${literal(scramVerifier(password))};
  COMMENT ON ROLE ${name} IS ${mark};
END $idunn$;
SELECT ${literal(`CREATE DATABASE ${name} OWNER ${name} TEMPLATE template0`)}
  WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = ${text}) \\gexec
REVOKE ALL ON DATABASE ${name} FROM PUBLIC;
`;
  return { role, script, url: `postgresql://${role}:${password}@127.0.0.1:${port}/${role}` };
}

/** Whether psql's error says that the script left another fleet's role alone. */
export const isForeignRole = (said: string): boolean => said.includes(FOREIGN);

const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`;
