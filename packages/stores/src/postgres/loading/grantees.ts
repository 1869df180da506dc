import { identifier } from '../connection.ts';
import type { Outline } from './outline.ts';
import { NAME, unquoted } from './script.ts';

const ROLES = String.raw`(${NAME}(?:\s*,\s*${NAME})*)`;
const PRIVILEGE = new RegExp(
  String.raw`^((?:"[^"]*"|[^"])*?\s(?:TO|FROM)\s+)${ROLES}((?:\s+WITH GRANT OPTION|\s+CASCADE|\s+RESTRICT)?)$`,
  'i',
);
const POLICY = new RegExp(
  String.raw`^(CREATE POLICY ${NAME} ON ${NAME}(?:\.${NAME})?(?: AS \w+)?(?: FOR \w+)? TO )${ROLES}(.*)`,
  'is',
);
const DEFAULTS = new RegExp(`^ALTER DEFAULT PRIVILEGES FOR ROLE (${NAME})`, 'i');
/** The end of the name of a login that Idunn made. Such a login is locked out for good by a restore (P2). */
const LOGIN = /^_[0-9a-f]{16}(?:_\d+)?$/;

/** Translates the roles that a dump names into those of this server. */
export class Grantees {
  /** The roles that this server lacks. */
  readonly absent = new Set<string>();
  /** Whether the dumped database had another owner than this one. This owner then replaces all the dump's owners. */
  readonly isImport: boolean;
  readonly #outline: Outline;
  readonly #owner: string;
  readonly #present: ReadonlySet<string>;

  constructor(outline: Outline, owner: string, present: readonly string[]) {
    this.isImport = outline.owner !== owner;
    this.#outline = outline;
    this.#owner = owner;
    this.#present = new Set([...present, 'public', 'current_user', 'current_role']);
  }

  isOwner(role: string): boolean {
    const { owner, objectOwners } = this.#outline;
    return role === owner || role === this.#owner || (this.isImport && objectOwners.has(role));
  }

  isLogin(role: string): boolean {
    const owner = this.#outline.owner ?? this.#owner;
    return role.startsWith(owner) && LOGIN.test(role.slice(owner.length));
  }

  /** A GRANT, REVOKE or CREATE POLICY for the roles that exist here, or `null` if none does. */
  translate(statement: string): string | null {
    const [, head, roles = '', tail] = (/^CREATE/i.test(statement) ? POLICY : PRIVILEGE).exec(statement) ?? [];
    if (head === undefined) return statement;
    const translatedRoles = (roles.match(new RegExp(NAME, 'g')) ?? []).flatMap((name) => {
      const role = unquoted(name);
      if (this.isOwner(role)) return [identifier(this.#owner)];
      if (this.isLogin(role)) return [];
      if (this.#present.has(role)) return [name];
      this.absent.add(role);
      return [];
    });
    return translatedRoles.length === 0
      ? null
      : `${this.#withCreator(head, roles)}${translatedRoles.join(', ')}${tail}`;
  }

  /**
   * In an import, gives the owner the default privileges of the role that created the objects. Those of any other role
   * are taken over only if they are stricter.
   */
  #withCreator(head: string, roles: string): string {
    const { owner, objectOwners } = this.#outline;
    return head.replace(DEFAULTS, (whole, name: string) => {
      const role = unquoted(name);
      const isCreator = objectOwners.size === 0 ? role === owner : objectOwners.has(role);
      const passesToOwner = this.isImport && (isCreator || (roles === 'PUBLIC' && head.endsWith(' FROM ')));
      return passesToOwner ? `ALTER DEFAULT PRIVILEGES FOR ROLE ${identifier(this.#owner)}` : whole;
    });
  }
}
