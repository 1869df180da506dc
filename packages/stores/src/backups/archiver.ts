import { writeSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { traitsOf } from '@idunn/config/traits';
import { isErrno, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { placeLinked } from '../exact/links/place.ts';
import { unshareBackups, unshareSetAside } from '../exact/links/unshare.ts';
import { CHECK_ONLY, packExact } from '../exact/pack.ts';
import { packExactParts } from '../exact/pack-parts.ts';
import { unpackExact } from '../exact/unpack.ts';
import { obstaclesIn } from '../outside/obstacles.ts';
import { changedIn, keepPlace, writePlace } from '../outside/trees.ts';
import { neutraliseSqlite } from '../scrub/sqlite.ts';
import { trimCopy } from '../scrub/trim-copy.ts';
import { trimProject } from '../scrub/trim-project.ts';
import { countUnpacked } from './counts.ts';
import { NoRoomForArchive } from './packed-size.ts';
import { findChanges, packChanges } from './parts/changes.ts';
import { packPart, planPart } from './parts/new-part.ts';
import { addMissing } from './paths/place.ts';
import { browseBackup, stagePath } from './paths/stage.ts';
import { NOWHERE, readArchive } from './read-archive.ts';
import { repack } from './repack.ts';
import type { ArchiverAnswer, ArchiverOrders, ArchiverResult } from './run-archiver.ts';
import { unpack, writeNewRows } from './unpack.ts';
import { writeArchive } from './write-archive.ts';

/** Packs and unpacks backups in a separate process, to spare the daemon's time and memory. */
async function follow(orders: ArchiverOrders): Promise<Outcome<ArchiverResult<ArchiverOrders>>> {
  switch (orders.kind) {
    case 'pack':
      await writeArchive(orders.copy, orders.file, orders.facts);
      return ok(await readArchive(orders.file, NOWHERE));
    case 'pack-exact':
      return ok(await packExact(orders.copy, orders.file, orders.facts));
    case 'pack-exact-parts':
      return ok(await packExactParts(orders));
    case 'unpack':
      return (traitsOf(orders.state).keepsFileOwners ? unpackExact : unpack)(
        orders.file,
        orders.to,
        orders.state,
        orders.fromService,
        orders,
      );
    case 'place-linked':
      return placeLinked(orders).then(ok, (error: unknown) => {
        if (!isErrno(error, 'ENOSPC', 'EDQUOT')) throw error;
        return refused(refusal('backup-no-space', 'The disk has no room for the files of the backup’s large folders.'));
      });
    case 'unshare-set-aside':
      unshareSetAside(orders);
      return ok('written');
    case 'unshare-backups':
      await unshareBackups(orders);
      return ok('written');
    case 'check-exact':
      return ok(await readArchive(orders.file, CHECK_ONLY));
    case 'browse':
      return browseBackup(orders);
    case 'stage-path':
      return stagePath(orders);
    case 'add-missing':
      addMissing(orders.state, orders.id);
      return ok('written');
    case 'compare-place':
      return ok(changedIn(orders));
    case 'check-places':
      return ok(obstaclesIn(orders.places));
    case 'keep-place':
      return keepPlace(orders).then(ok, (error: unknown) => {
        if (!isErrno(error, 'ENOSPC', 'EDQUOT')) throw error;
        return refused(refusal('backup-no-space', `The disk has no room for a copy of ${orders.live} as it is now.`));
      });
    case 'write-place':
      await writePlace(orders);
      return ok('written');
    case 'repack':
      return repack(orders);
    case 'rows':
      writeNewRows(orders.copy, orders.state, orders.row);
      return ok('written');
    case 'count':
      return ok(countUnpacked(orders.copy, orders.state));
    case 'neutralise':
      return ok(neutraliseSqlite(orders.copy, orders.state, orders.statements));
    case 'trim':
      await trimCopy(orders);
      return ok('written');
    case 'trim-project':
      await trimProject(orders);
      return ok('written');
    case 'plan-part':
      return ok(await planPart(orders));
    case 'pack-part':
      await packPart(orders, orders.copy, orders.name);
      return ok('written');
    case 'find-changes':
      return ok(findChanges(orders));
    case 'pack-changes':
      return ok(await packChanges(orders, orders.copy, orders.file, orders.facts));
  }
}

const answer: ArchiverAnswer<unknown> = await follow(JSON.parse(await text(process.stdin)) as ArchiverOrders).then(
  (outcome) => ({ kind: 'done', outcome }),
  (error: unknown) => ({ kind: error instanceof NoRoomForArchive ? 'no-space' : 'failed', because: messageOf(error) }),
);
writeSync(1, `${JSON.stringify(answer)}\n`);
