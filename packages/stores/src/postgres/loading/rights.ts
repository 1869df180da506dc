import { MARKS } from '@idunn/kernel/messages';
import { hasSqlState, identifier, NO_PRIVILEGE, type SqlError } from '../connection.ts';
import { type ByteSession, NOT_REVOKED } from './byte-session.ts';
import type { Grantees } from './grantees.ts';
import { ifAnswered, type Losses, UNDEFINED } from './losses.ts';
import { OWNER_TO } from './outline.ts';
import { anyOf, NAME, unquoted } from './script.ts';

/** The statements whose objects give their users the rights of their owner. */
const ACTS_AS_OWNER = anyOf('CREATE (?:MATERIALIZED )?VIEW ', 'CREATE (?:FUNCTION|PROCEDURE) .*\\sSECURITY DEFINER\\s');
const PRIVILEGE = anyOf('(?:GRANT|REVOKE) .*\\sON\\s', 'ALTER DEFAULT PRIVILEGES');
const ON_DATABASE = new RegExp(`^((?:GRANT|REVOKE) [A-Z, ]+ ON DATABASE )(${NAME})`);

interface FilledDatabase {
  readonly database: string;
  readonly owner: string;
  readonly takesAccess: boolean;
}

/** The owners and privileges of a dump. They come last, so that the loader owns every object until then. */
export class Rights {
  readonly #session: ByteSession;
  readonly #to: FilledDatabase;
  readonly #grantees: Grantees;
  readonly #losses: Losses;
  readonly #owners: string[] = [];
  readonly #privileges: string[] = [];
  /** The statements in `#owners` whose view or function runs with its owner's rights. */
  readonly #actors = new Set<string>();
  #isAfterActor = false;

  constructor(session: ByteSession, to: FilledDatabase, grantees: Grantees, losses: Losses) {
    this.#session = session;
    this.#to = to;
    this.#grantees = grantees;
    this.#losses = losses;
  }

  /**
   * Call this for each statement of the dumped database `name`. It returns true for one about owners or privileges,
   * which the caller must not run.
   */
  defer(text: string, name: string | null): boolean {
    if (this.#isAfterActor && OWNER_TO.test(text)) this.#actors.add(text);
    this.#isAfterActor = ACTS_AS_OWNER.test(text);
    const onDatabase = ON_DATABASE.exec(text);
    if (onDatabase !== null) {
      const isTaken = this.#to.takesAccess && !this.#grantees.isImport && unquoted(onDatabase[2] ?? '') === name;
      if (isTaken) this.#privileges.push(text.replace(ON_DATABASE, `$1${identifier(this.#to.database)}`));
    } else if (OWNER_TO.test(text)) this.#owners.push(text);
    else if (PRIVILEGE.test(text)) this.#privileges.push(text);
    else return false;
    return true;
  }

  /**
   * Applies the deferred owners and privileges. Also returns the statements by which a superuser could give a copy the
   * rights of its original.
   */
  async apply(hasLeftOut: boolean): Promise<{ readonly isDenied: boolean; readonly statements: readonly string[] }> {
    const owners = this.#owners.filter((text) => {
      const role = unquoted(OWNER_TO.exec(text)?.[2] ?? '');
      return !this.#grantees.isOwner(role) && !this.#grantees.isLogin(role) && !this.#grantees.isImport;
    });
    const [version = ''] = await this.#session.ask("SELECT current_setting('server_version_num')");
    const privileges = this.#privileges
      .flatMap((text) => this.#grantees.translate(text) ?? [])
      .map((text) => (Number(version) < 170_000 ? text.replace(/,MAINTAIN\b/, '') : text));
    let isDenied = false;

    // Statements about schemas run first, because an object's new owner needs its privileges on the schema.
    const rank = (text: string): number => (/^(?:ALTER|(?:GRANT|REVOKE) [A-Z, ]+ ON) SCHEMA /.test(text) ? 0 : 1);
    const rights = [...owners, ...privileges].toSorted((a, b) => rank(a) - rank(b));

    const closedObjects = new Set<string>();
    for (const text of this.#grantees.isImport ? minorityOwnerStatements(this.#owners) : [])
      await this.#close(text, closedObjects);
    for (const text of rights) {
      if (closedObjects.has(/^GRANT .*? ON (.*) TO /s.exec(text)?.[1] ?? '')) continue;
      const deny = async (error: SqlError): Promise<void> => {
        isDenied = true;
        this.#nameDenied(text, error, hasLeftOut);
        await this.#close(text, closedObjects);
      };
      await this.#session.run(text).catch(ifAnswered(deny));
    }

    const reopened = [...closedObjects]
      .filter((object) => !object.startsWith('TABLE '))
      .map((object) => `GRANT ALL ON ${object} TO PUBLIC`);
    return { isDenied, statements: [...reopened, ...rights] };
  }

  /**
   * Closes a view or function to other roles. It now runs with the rights of the database's owner, so it might show
   * more than it did under its original owner.
   */
  async #close(ownerStatement: string, closedObjects: Set<string>): Promise<void> {
    if (!this.#actors.has(ownerStatement)) return;
    const object = (OWNER_TO.exec(ownerStatement)?.[1] ?? '').replace(/^(?:MATERIALIZED )?VIEW /, 'TABLE ');
    closedObjects.add(object);
    await this.#session.run(`REVOKE ALL ON ${object} FROM PUBLIC`).catch(ifAnswered(() => {}));
    this.#losses.add(
      `These now act as ${this.#to.owner}, so no other role may use them`,
      object.replace(/^TABLE /, ''),
    );
  }

  #nameDenied(text: string, error: SqlError, hasLeftOut: boolean): void {
    const [, object, role] = OWNER_TO.exec(text) ?? [];
    // The template decides who owns the schema `public`, and `openPublicSchema` has let the owner in.
    const isGrantToOwner = text.startsWith('GRANT') && text.endsWith(` TO ${identifier(this.#to.owner)}`);
    if (object === 'SCHEMA public' || isGrantToOwner || (hasLeftOut && hasSqlState(error, ...UNDEFINED))) return;
    if (object !== undefined) this.#losses.add(`These now belong to ${this.#to.owner}`, `${object} (of ${role})`);
    else if (!/^REVOKE/i.test(text)) this.#losses.add('Idunn could not repeat these statements', text);
    else if (!hasSqlState(error, NO_PRIVILEGE, NOT_REVOKED, ...UNDEFINED)) throw error;
    else this.#losses.add(MARKS.widerRights, text);
  }
}

/** The statements that name another owner than that of most objects. */
function minorityOwnerStatements(statements: readonly string[]): readonly string[] {
  const byOwner = Map.groupBy(statements, (text) => OWNER_TO.exec(text)?.[2]);
  return [...byOwner.values()]
    .toSorted((a, b) => b.length - a.length)
    .slice(1)
    .flat();
}
