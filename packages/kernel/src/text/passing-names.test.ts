import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isPassingName, isPassingTable } from './passing-names.ts';

const namesIn = (text: string): string[] => text.split(/\s+/);
const isPassing = (table: string): boolean => isPassingTable(table, ['users', 'posts', table]);

test('sessions, caches and queues may be emptied', () => {
  const tables = namesIn(`sessions django_session user_sessions UserSession oc_sessions cache cache_locks jobQueue
    solid_queue_jobs failed_jobs delayed_jobs password_reset_tokens login_attempts search_index posts_fts_data`);
  assert.deepEqual(tables.filter(isPassing), tables);
  assert.ok(isPassingTable('phpbb_sessions', ['phpbb_users', 'phpbb_posts', 'phpbb_sessions']));
  assert.ok(isPassingTable('jobs', ['jobs', 'failed_jobs']));
  const folders = namesIn('sessions model-cache queues tmp logs indexers thumbnails staticfiles');
  assert.deepEqual(folders.filter(isPassingName), folders);
});

test('a name that only contains such a word is lasting', () => {
  const tables = namesIn(`job_applications audit_log jobs logs time_logs therapy_sessions gym_sessions session_notes
    saved_searches api_tokens schedules notifications quiz_attempts temp_readings price_index door_locks old_orders`);
  assert.deepEqual(tables.filter(isPassing), []);
  const folders = namesIn(`audit-logs old-invoices job-data session-recordings build-plans vendor-invoices data backups
    plugins static spool`);
  assert.deepEqual(folders.filter(isPassingName), []);
});
