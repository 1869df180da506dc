import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StateSight } from '../../ports/lease-port.ts';
import { TARGET } from '../../testing/samples.ts';
import { admissionsOf } from '../checks/retention.ts';
import { type StateFacts, whyStateGone } from './judge.ts';

const OWN: StateSight = {
  id: 'state-1',
  owner: 'home/app',
  epoch: 4,
  hasStores: true,
  lacks: [],
  places: { '.': '8:2' },
  isOutdated: false,
  isInUse: false,
};
const BARE = { id: null, owner: null, epoch: null, hasStores: false };
const KNOWN = { ...TARGET, state: { id: 'state-1', epoch: 4 } };

const why = (sight: Partial<StateSight>, facts: Partial<StateFacts> = {}): string =>
  whyStateGone({
    target: KNOWN,
    home: undefined,
    root: '/srv',
    sight: { ...OWN, ...sight },
    readsMarker: true,
    ...facts,
  })?.reason ?? 'in place';

test('I15: the reason names the path, its contents and the expected state', () => {
  assert.equal(why({}), 'in place');
  assert.match(why({}, { sight: null }), /\/srv does not exist/);
  assert.match(why(BARE), /\/srv holds no state, where state-1 was expected/);
  assert.match(why({ ...BARE, hasStores: true }), /without Idunn’s hidden files/);
  assert.match(why({ id: 'state-2', owner: 'home/shop' }), /another state, state-2 of home\/shop/);
  assert.match(why({ epoch: 3 }), /an earlier copy/);
  assert.match(why({ lacks: ['/srv/app.db is missing'] }), /app.db is missing/);
});

test('the remedy for a database on a server names no disk', () => {
  const sight: StateSight = { ...OWN, lacks: ['the database was dropped'], lacksDatabase: true };
  const gone = whyStateGone({ target: KNOWN, home: undefined, root: '/srv', sight, readsMarker: true });
  assert.match(gone?.remedy ?? '', /^Choose a backup .*, and run idunn restore/);
});

test('a database that went back in time can be accepted, with the commit that served then', () => {
  const admissions = admissionsOf(KNOWN);
  const remedy = (release: string | null, ...more: string[]) => {
    const sight: StateSight = {
      ...OWN,
      lacks: [...more, 'it is a copy'],
      lacksDatabase: true,
      earlierCopy: { release },
    };
    return whyStateGone({ target: KNOWN, home: undefined, root: '/srv', sight, readsMarker: true })?.remedy ?? '';
  };
  const { release, revision } = admissions[0] ?? assert.fail();
  assert.match(remedy(release), RegExp(`idunn down .* --new-state --ref ${revision} ;`));
  assert.match(remedy(null), /--ref COMMIT/);
  assert.doesNotMatch(remedy(release, 'a store is missing'), /on purpose/);
});

test('another directory counts only beneath a running program', () => {
  assert.match(why({ places: { '.': '9:2' } }, { heldAt: OWN.places }), /\/srv is another directory/);
  assert.equal(why({ places: { '.': '9:2' } }), 'in place');
});

test('a record without an id goes by the owner claim, and a target that never served may begin empty', () => {
  assert.equal(why({ id: null }, { target: TARGET, owner: 'home/app' }), 'in place');
  assert.match(why(BARE, { target: TARGET }), /with its owner claim was expected/);
  assert.match(why({ owner: 'home/shop' }, { target: TARGET, owner: 'home/app' }), /of home\/shop, not of home\/app/);
  assert.equal(why(BARE, { target: { ...TARGET, admitted: null } }), 'in place');
});

test('a record that was restored without an id still expects a state', () => {
  const target = { ...TARGET, admitted: null, highestEpoch: 0, state: {} };
  assert.match(why(BARE, { target }), /with its owner claim was expected/);
  assert.equal(why({}, { target }), 'in place');
});

test('data that a region delivers under a new stamp needs no marker, but needs its stores', () => {
  const arriving = { target: { ...KNOWN, admitted: null }, home: { kind: 'moving', stamp: 2 } } as const;
  assert.equal(why({ ...BARE, hasStores: true }, arriving), 'in place');
  assert.match(why(BARE, arriving), /holds no state/);
});
