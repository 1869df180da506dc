/** How long the server works on the last statement of a process that has ended. */
const LAST_STATEMENT_MS = 60;

export interface DatabaseRole {
  /** `holder`: the companions and jobs of an activation. `owner`: the role that owns every object. */
  readonly kind: 'service' | 'holder' | 'migration' | 'owner';
  /** The activation, the migration's grant, or the owner's target. */
  readonly of: string;
  /** Set for a holder. */
  readonly epoch?: number;
}

export const roleName = ({ kind, of, epoch }: DatabaseRole): string => `${kind} ${of}${epoch ? `/${epoch}` : ''}`;

export type DatabaseEvent = { readonly target: string } & (
  | { readonly kind: 'commit'; readonly role: DatabaseRole }
  /** A commit has brought the database to a newer revision. */
  | { readonly kind: 'altered'; readonly role: DatabaseRole }
  /** `locked-out`: the role is locked, and has no session. */
  | { readonly kind: 'role'; readonly role: DatabaseRole; readonly step: 'opened' | 'locked' | 'locked-out' }
  /** One of Idunn's transactions on the lease row has ended. Its changes are the entries before this one. */
  | { readonly kind: 'lease-commit' }
);

/** What a database needs of the simulated world. */
interface World {
  readonly unreadable: { has(what: string): boolean };
  readonly ledger: { note(worldEvent: DatabaseEvent): unknown };
  readonly time: { after(delayMs: number, act: () => void): unknown };
}

/**
 * One database in a simulated PostgreSQL server. As in PostgreSQL, a session may outlive its process, and locking a
 * role does not end its session.
 */
export class SimulatedDatabase {
  readonly #world: World;
  readonly #target: string;
  readonly #roles = new Map<string, { readonly role: DatabaseRole; isOpen: boolean; hasSession: boolean }>();
  /** The newest revision whose migration the database has. */
  revision = 0;
  /** The database's revision in each backup, by file. */
  readonly backups = new Map<string, number>();

  constructor(world: World, target: string) {
    this.#world = world;
    this.#target = target;
  }

  /** Idunn cannot reach the server. The programs still can, which is the worse case for a fence. */
  get isAway(): boolean {
    return this.#world.unreadable.has(`lease ${this.#target}`);
  }

  /** The roles that can log in, or still have a session. */
  get writers(): readonly DatabaseRole[] {
    return [...this.#roles.values()].filter((one) => one.isOpen || one.hasSession).map(({ role }) => role);
  }

  isLocked(role: DatabaseRole): boolean {
    return this.#roles.get(roleName(role))?.isOpen === false;
  }

  open(role: DatabaseRole): void {
    if (this.#roles.get(roleName(role))?.isOpen === true) return;
    this.#roles.set(roleName(role), { role, isOpen: true, hasSession: false });
    this.#note(role, 'opened');
  }

  /** A missing role is created locked. */
  lock(roles: readonly DatabaseRole[]): void {
    for (const role of roles.filter((one) => !this.isLocked(one))) {
      const hasSession = this.#roles.get(roleName(role))?.hasSession ?? false;
      this.#roles.set(roleName(role), { role, isOpen: false, hasSession });
      this.#note(role, hasSession ? 'locked' : 'locked-out');
    }
  }

  endSessions(roles: readonly DatabaseRole[]): void {
    for (const role of roles) {
      const known = this.#roles.get(roleName(role));
      if (known?.hasSession !== true) continue;
      known.hasSession = false;
      if (!known.isOpen) this.#note(role, 'locked-out');
    }
  }

  lockOut(roles: readonly DatabaseRole[]): void {
    this.lock(roles);
    this.endSessions(roles);
  }

  /** Writes in the role's session. Like a pool, the client logs in again if it has none. */
  commit(role: DatabaseRole): boolean {
    const known = this.#roles.get(roleName(role));
    if (known === undefined || !(known.isOpen || known.hasSession)) return false;
    known.hasSession = true;
    this.#world.ledger.note({ kind: 'commit', target: this.#target, role });
    return true;
  }

  /** Commits the changes of a revision, unless the database has them. */
  migrate(role: DatabaseRole, revision: number): boolean {
    if (!this.commit(role)) return false;
    this.alter(role, revision);
    return true;
  }

  /**
   * Raises the revision like `migrate`, but needs no login. Targets with shared files also keep their revision here.
   */
  alter(role: DatabaseRole, revision: number): void {
    if (revision <= this.revision) return;
    this.revision = revision;
    this.#world.ledger.note({ kind: 'altered', target: this.#target, role });
  }

  /** The server finishes the last statement of a process that is gone. */
  outlive(id: string): void {
    const role = { kind: 'service', of: id } as const;
    this.#world.time.after(LAST_STATEMENT_MS, () => {
      if (this.#roles.get(roleName(role))?.hasSession === true) this.commit(role);
      this.endSessions([role]);
    });
  }

  #note(role: DatabaseRole, step: 'opened' | 'locked' | 'locked-out'): void {
    this.#world.ledger.note({ kind: 'role', target: this.#target, role, step });
  }
}
