import assert from 'node:assert/strict';
import { test } from 'node:test';
import { renamedVariables } from './variable-names.ts';

test('a container’s variable leads to those that fill it, in a map and in a list', () => {
  const text = `
      MYSQL_PASSWORD: \${DB_PASS:-} # not $OLD
      - "URL=mysql://$DB_USER:\${DB_PASS}@db"
      SAME: \${SAME}
      PRICE: $$FIVE
      image: app:$TAG`;
  assert.deepEqual(renamedVariables(text), { MYSQL_PASSWORD: ['DB_PASS'], URL: ['DB_USER', 'DB_PASS'] });
});
