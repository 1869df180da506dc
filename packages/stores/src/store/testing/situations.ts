/** Something that a store can hold, and that an undo must bring back. Each text is a script in the store's language. */
export interface Situation {
  /** What the app has created, and what an administrator has added. */
  readonly owner?: string;
  readonly superuser?: string;
  /** What a failing migration commits before it fails. Without it, the migration does not touch this data. */
  readonly damage?: string;
  /** No dump brings this back without a superuser. */
  readonly needsClone?: true;
  /** An ordinary restore keeps this as it is today. Only a prepared undo takes it back. */
  readonly needsPreparation?: true;
}

type Common =
  | 'types'
  | 'large values'
  | 'counters'
  | 'values that break a rule'
  | 'time zones'
  | 'character sets'
  | 'generated columns'
  | 'triggers'
  | 'broken objects'
  | 'database settings';

/** Every database has the common situations, and adds its own. */
export type Situations = Readonly<Record<Common, Situation> & Record<string, Situation>>;
