import assert from 'node:assert/strict';
import { test } from 'node:test';
import { whyNotHere } from './left-out.ts';

test('the files that a moved service has left here are not its data', () => {
  const place = { kind: 'directory', description: 'shop', standstill: 'sleep', path: '/nowhere/shop' } as const;
  const store = { workload: 'shop', id: 'db', location: '/nowhere/shop/db' };
  assert.equal(whyNotHere(place, [store, { ...store, location: '/nowhere/blog', elsewhere: 'web2' }]), null);
  assert.match(whyNotHere(place, [{ ...store, elsewhere: 'web2' }])?.reason ?? '', /shop runs on web2/);
  const underOtherPath = { ...store, location: '/data/db', elsewhere: 'web2' };
  assert.equal(whyNotHere({ ...place, target: 'shop' }, [underOtherPath])?.code, 'data-not-reached');
});
