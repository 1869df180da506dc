import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hiddenBy } from './grants.ts';

const hidden = (...grants: readonly string[]): string =>
  hiddenBy(['GRANT USAGE ON *.* TO `app`@`%`', ...grants], 'shop_live')
    .map(({ objects }) => objects)
    .join();

test('nothing is hidden from a user with the privileges on the database, on a pattern, or on all', () => {
  for (const on of ['`shop_live`', '`shop\\_live`', '`shop%`', '*', '"shop_live"'])
    assert.equal(hidden(`GRANT ALL PRIVILEGES ON ${on}.* TO \`app\`@\`%\``), '', on);
  assert.equal(hidden('GRANT SELECT, LOCK TABLES, SHOW VIEW, EVENT, TRIGGER ON *.* TO `app`@`%`'), '');
});

test('a grant on a table or on another database shows nothing of this one', () => {
  for (const on of ['`shop_live`.`users`', '`shop`.*', '`shop\\%`.*'])
    assert.equal(hidden(`GRANT ALL PRIVILEGES ON ${on} TO \`app\`@\`%\``), 'tables,triggers,events,routines', on);
});

test('a reader sees no stored programs, and a partial revoke counts', () => {
  assert.equal(hidden('GRANT SELECT, SHOW VIEW ON `shop_live`.* TO `app`@`%`'), 'triggers,events,routines');
  assert.equal(
    hidden('GRANT SELECT, EVENT, TRIGGER ON *.* TO `app`@`%`', 'REVOKE TRIGGER ON `shop_live`.* FROM `app`@`%`'),
    'triggers',
  );
});
