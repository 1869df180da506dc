import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import type { RouteMember } from '../../ports/route-port.ts';
import { CANDIDATE, MEMBER, NEW, routeTo } from '../../testing/samples.ts';
import { NOT_READ } from '../steps/evidence.ts';
import { memberOf, routeNames } from './member.ts';

test('I3, I10: a route names a launch only if it is seen to lead there and nowhere else', () => {
  const names = (...members: RouteMember[]) => routeNames(seen({ ...routeTo('act-new'), members }), 'act-new');
  assert.equal(names(MEMBER), true);
  assert.equal(names(), false);
  assert.equal(names(MEMBER, { ...MEMBER, activation: 'act-old' }), false);
  assert.equal(routeNames(NOT_READ, 'act-new'), false);
});

test('a member is the endpoint that its activation was given', () => {
  assert.deepEqual(memberOf(NEW.subject, CANDIDATE.document), MEMBER);
  assert.throws(() => memberOf(NEW.subject, { ...CANDIDATE.document, endpoint: null }), /endpoint/);
});
