import type { StateContract } from '@idunn/config';
import { type ChangedRows, type Outcome, refusal, refused } from '@idunn/kernel';
import { type CopyContext, type Failed, runProgram } from '@idunn/kernel/helper';
import type { PlaceOrders } from '../exact/links/place.ts';
import type { SetAsideOrders, UnshareOrders } from '../exact/links/unshare.ts';
import type { ExactPartsOrders } from '../exact/pack-parts.ts';
import type { LinkedOptions } from '../exact/unpack.ts';
import type { OutsideOrders } from '../outside/trees.ts';
import type { NamedStatements } from '../scrub/sqlite.ts';
import type { TrimOrders } from '../scrub/trim-copy.ts';
import type { ProjectTrimOrders } from '../scrub/trim-project.ts';
import type { BackupCounts } from './counts.ts';
import type { BackupFacts, BackupManifest } from './manifest.ts';
import type { PartsOrders } from './parts/changes.ts';
import type { BrowsedBackup } from './paths/browse.ts';
import type { BrowseOrders, StagedPath, StageOrders } from './paths/stage.ts';
import type { RepackOrders } from './repack.ts';
import type { NewRow } from './unpack.ts';

const ARCHIVER = new URL(import.meta.url.endsWith('.ts') ? './archiver.ts' : './archiver.js', import.meta.url);

export type ArchiverOrders =
  /** Writes the empty `file`, then reads it back. */
  | { readonly kind: 'pack'; readonly file: string; readonly copy: string; readonly facts: BackupFacts }
  /** The same for a Compose project, whose backup keeps every owner, mode, name and link. */
  | { readonly kind: 'pack-exact'; readonly file: string; readonly copy: string; readonly facts: BackupFacts }
  | ({ readonly kind: 'pack-exact-parts' } & ExactPartsOrders)
  | ({
      readonly kind: 'unpack';
      readonly file: string;
      readonly to: string;
      readonly state: StateContract;
      readonly fromService?: string | undefined;
    } & LinkedOptions)
  | ({ readonly kind: 'place-linked' } & PlaceOrders)
  | ({ readonly kind: 'unshare-set-aside' } & SetAsideOrders)
  | ({ readonly kind: 'unshare-backups' } & UnshareOrders)
  /** Reads all of a project's backup, and keeps nothing. */
  | { readonly kind: 'check-exact'; readonly file: string }
  | ({ readonly kind: 'browse' } & BrowseOrders)
  | ({ readonly kind: 'stage-path' } & StageOrders)
  | { readonly kind: 'add-missing'; readonly state: StateContract; readonly id: string }
  | ({ readonly kind: 'compare-place' } & OutsideOrders)
  | { readonly kind: 'check-places'; readonly places: readonly OutsideOrders[] }
  | ({ readonly kind: 'keep-place' } & OutsideOrders)
  | ({ readonly kind: 'write-place'; readonly mayDelete: boolean } & OutsideOrders)
  | ({ readonly kind: 'repack' } & RepackOrders)
  | { readonly kind: 'rows'; readonly copy: string; readonly state: StateContract; readonly row: NewRow }
  | { readonly kind: 'count'; readonly copy: string; readonly state: StateContract }
  | Readonly<{ kind: 'neutralise'; copy: string; state: StateContract; statements: NamedStatements }>
  | ({ readonly kind: 'trim' } & TrimOrders)
  | ({ readonly kind: 'trim-project' } & ProjectTrimOrders)
  | ({ readonly kind: 'plan-part' } & PartsOrders)
  | ({ readonly kind: 'pack-part'; readonly copy: string; readonly name: string } & PartsOrders)
  | ({ readonly kind: 'find-changes' } & PartsOrders)
  /** Fills the empty directory `file`. */
  | ({
      readonly kind: 'pack-changes';
      readonly file: string;
      readonly copy: string;
      readonly facts: BackupFacts;
    } & PartsOrders);

/** A manifest is returned after all that was packed or unpacked has been checked against it. */
export type ArchiverResult<Orders extends ArchiverOrders> = {
  pack: BackupManifest;
  'pack-exact': BackupManifest;
  'pack-exact-parts': BackupManifest;
  unpack: BackupManifest;
  'place-linked': readonly string[];
  'unshare-set-aside': 'written';
  'unshare-backups': 'written';
  'check-exact': BackupManifest;
  browse: BrowsedBackup;
  'stage-path': StagedPath;
  'add-missing': 'written';
  'compare-place': readonly string[];
  'check-places': readonly (string | null)[];
  'keep-place': 'written' | 'none';
  'write-place': 'written';
  repack: BackupManifest;
  rows: 'written';
  count: BackupCounts;
  neutralise: readonly ChangedRows[];
  trim: 'written';
  'trim-project': 'written';
  'plan-part': 'changed' | 'unchanged' | 'none';
  'pack-part': 'written';
  'find-changes': 'changed' | 'none';
  'pack-changes': BackupManifest;
}[Orders['kind']];

export type ArchiverAnswer<Result> =
  | { readonly kind: 'done'; readonly outcome: Outcome<Result> }
  | { readonly kind: 'no-space'; readonly because: string }
  | Failed;

const FAILURES = {
  pack: ['backup-failed', 'The backup could not be packed'],
  'pack-exact': ['backup-failed', 'The backup could not be packed'],
  'pack-exact-parts': ['backup-failed', 'The backup could not be packed'],
  unpack: ['backup-unreadable', 'The backup could not be unpacked'],
  'place-linked': ['restore-failed', 'The linked files could not be put back'],
  'unshare-set-aside': ['backup-failed', 'The replaced data could not get its own files'],
  'unshare-backups': ['backup-failed', 'The earlier backups could not get their own files'],
  'check-exact': ['backup-damaged', 'The backup is not intact'],
  browse: ['backup-unreadable', 'The backup could not be listed'],
  'stage-path': ['restore-failed', 'The path could not be unpacked'],
  'add-missing': ['restore-failed', 'Not all missing files could be put back'],
  'compare-place': ['restore-failed', 'A folder of the machine could not be compared with the backup'],
  'check-places': ['restore-failed', 'A folder of the machine could not be checked before its restore'],
  'keep-place': ['restore-failed', 'A folder of the machine could not be copied before its restore'],
  'write-place': ['restore-failed', 'A folder of the machine could not be written'],
  repack: ['backup-failed', 'The backup could not be packed'],
  rows: ['restore-failed', 'The lease rows could not be written into the backup’s databases'],
  count: ['backup-unreadable', 'The backup could not be counted'],
  neutralise: ['scrub-failed', 'The scrub failed'],
  trim: ['scrub-failed', 'The copy could not be rewritten without its old rows'],
  'trim-project': ['scrub-failed', 'The copy is not fit for a preview'],
  'plan-part': ['backup-failed', 'The files could not be compared with the last backup'],
  'pack-part': ['backup-failed', 'The backup could not be packed'],
  'find-changes': ['backup-failed', 'The files could not be compared with the last backup'],
  'pack-changes': ['backup-failed', 'The backup could not be packed'],
} as const;

export async function runArchiver<Orders extends ArchiverOrders>(
  orders: Orders,
  context: CopyContext,
): Promise<Outcome<ArchiverResult<Orders>>> {
  const answer = await runProgram<ArchiverAnswer<ArchiverResult<Orders>>>(ARCHIVER, orders, context);
  if (answer.kind === 'done') return answer.outcome;
  const [code, what] = FAILURES[orders.kind];
  return refused(refusal(answer.kind === 'no-space' ? 'backup-no-space' : code, `${what}: ${answer.because}.`));
}
