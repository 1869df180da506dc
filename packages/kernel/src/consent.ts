// The questions that Idunn asks before a loss or a leak, and the consents that answer them.

/**
 * What an operator can consent to. A consent that lasts is stored in the binding's `accept`, so Idunn asks once. Any
 * other covers only the command that carries it.
 */
export const CONSENT_KINDS = {
  /** The new version deletes rows or files of this table or folder, or a restore brings back this file damaged. */
  loss: 'once',

  /** No version of the service can be tried on a copy. */
  unrehearsed: 'lasting',

  /** This storage is in no backup. */
  'no-backup': 'lasting',

  /** No copy of this folder fits, so its snapshots are hard links to the live files. */
  'hard-links': 'lasting',

  /**
   * A restore or an undo may overwrite and delete in this folder, which Idunn does not own. Or a release may replace
   * this file, which the app has changed.
   */
  overwrite: 'once',

  /** A restore leaves this folder or this generated secret as it is, although the backup has another. */
  'no-restore': 'once',

  /** The change goes ahead although Idunn could not undo it, or could not in this container or other project. */
  'no-undo': 'once',

  /** A move leaves this storage on the old machine. */
  leave: 'once',

  /** The folder for off-site backups lies on the disk of the data. */
  'same-disk': 'once',

  /** A take-over copies this path, so the project no longer shares it with the rest of the server. */
  copy: 'lasting',

  /** A container's own files at this path are dropped whenever the container is replaced. */
  drop: 'lasting',

  /** Idunn leaves out this part of the compose file. */
  ignore: 'lasting',

  /** This tool may start a project again that Idunn takes over, or goes on reading its old data. */
  'outside-tool': 'lasting',

  /** Every program on the machine may name the client whose address a website's list judges. */
  'local-proxy': 'lasting',

  /** A website stays public at this port, although its compose file no longer publishes it. */
  'stay-open': 'lasting',

  /** These ports serve past rules of the machine's firewall that would keep visitors out. */
  'bypass-firewall': 'lasting',

  /** The service behind a public TCP route, or a project's public port, takes every client for a local one. */
  'hidden-clients': 'lasting',

  /** A copy of production's data is used although this statement of its scrub changed no row. */
  unscrubbed: 'lasting',

  /** This tenant gets the data that a removed service of the same name has left. */
  'hand-over': 'lasting',

  /** A staging reaches the network, and so whatever production's code and variables name. */
  network: 'lasting',

  /** The build runs on the machine itself, without a sandbox. */
  'host-build': 'lasting',

  /** A new version runs on its copy without a sandbox, and so reaches the network and the machine's files. */
  'host-rehearsal': 'lasting',
} as const satisfies Record<string, 'once' | 'lasting'>;

export type ConsentKind = keyof typeof CONSENT_KINDS;

/** A consent as `--accept` takes it: the kind, and after a colon the one thing that it covers. */
export const consentTo = (kind: ConsentKind, subject?: string): string =>
  subject === undefined ? kind : `${kind}:${subject}`;

/** The consent to lose a container's own files at this path. */
export const consentToDrop = (service: string, path: string): string => consentTo('drop', `${service}:${path}`);

/** `undefined` if the text is no consent. */
export function kindOfConsent(consent: string): ConsentKind | undefined {
  const [kind = ''] = consent.split(':', 1);
  return Object.hasOwn(CONSENT_KINDS, kind) ? (kind as ConsentKind) : undefined;
}

export function isLasting(consent: string): boolean {
  const kind = kindOfConsent(consent);
  return kind !== undefined && CONSENT_KINDS[kind] === 'lasting';
}

/** Whether only an operator may give these consents. A developer decides only about the service's rows and files. */
export const needsOperator = (consents: unknown): boolean =>
  Array.isArray(consents) && consents.some((consent) => kindOfConsent(String(consent)) !== 'loss');

export type Question = {
  /** From `consentTo`. */
  readonly consent: string;
  /** What would be lost or exposed, in whole sentences with names and sizes. */
  readonly danger: string;
};

export const unanswered = (questions: readonly Question[], accepted: readonly string[] = []): Question[] =>
  questions.filter(({ consent }) => !accepted.includes(consent));

/** The flags that give these consents, quoted for a shell. */
export const acceptFlags = (consents: readonly string[]): string =>
  consents
    .map(
      (consent) => `--accept ${/^[\w@%+=:,./-]+$/.test(consent) ? consent : `'${consent.replaceAll("'", "'\\''")}'`}`,
    )
    .join(' ');

/** Empty for a refusal that no consent lifts. */
export const questionsOf = (why: { readonly detail?: unknown } | null | undefined): readonly Question[] =>
  (Object(why?.detail) as { questions?: readonly Question[] }).questions ?? [];
