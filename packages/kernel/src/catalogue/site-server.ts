import { entries, SYSTEM_RETRYABLE, USER_FINAL, USER_RETRYABLE } from './entry.ts';

export const siteServerErrors = entries({
  'site-files-unusable': {
    reason: 'The release directories or the current link of a site cannot be read or written.',
    remedy:
      'Check that the disk has room, and that the daemon’s user may write in release_root and beside current_link.',
    ...SYSTEM_RETRYABLE,
  },
  'site-directory-altered': {
    reason: 'A release directory of a site is missing, or differs from what was sealed.',
    remedy: 'Deploy the commit again with idunn up. Never edit files under release_root.',
    ...USER_FINAL,
  },
  'site-carry-unusable': {
    reason: 'The source of a site’s carried file cannot be copied.',
    remedy:
      'Put a regular file of at most 16 MiB there that the daemon’s user can read, or name another in the binding.',
    ...USER_FINAL,
  },
  'site-link-foreign': {
    reason: 'Something that Idunn did not make stands at a site’s current link.',
    remedy: 'Move it away, or put the link back. Idunn never replaces it.',
    ...USER_RETRYABLE,
  },
  'site-path-untrusted': {
    reason: 'Another user can change the directories in which a root daemon would write a site.',
    remedy: 'Put release_root and current_link in a directory such as /srv/NAME, where only root can write.',
    ...USER_FINAL,
  },
  'site-path-closed': {
    reason: 'The file server’s user cannot reach a site’s files.',
    remedy: 'Put release_root and current_link in a directory such as /srv/NAME, or open that one with chmod o+x.',
    ...USER_FINAL,
  },
  'site-route-taken': {
    reason: 'The route of a site is serving a service.',
    remedy: 'Take the service down with idunn down, or give the site another route.',
    ...USER_FINAL,
  },
  'site-routes-unusable': {
    reason: 'The record of the sites that have a route cannot be read or written.',
    remedy: 'Check the disk of the state directory. Delete sites.json if it is damaged, and deploy each site again.',
    ...SYSTEM_RETRYABLE,
  },
  'site-not-served': {
    reason: 'A request through a site’s route was not answered from its current link.',
    remedy: 'Run idunn doctor, and check the proxy if the route uses one. The daemon tries again.',
    ...SYSTEM_RETRYABLE,
  },
  'file-server-unreachable': {
    reason: 'The file server of this fleet does not answer on its control socket.',
    remedy: 'The daemon restarts it. file-server.log.stderr in the log directory says why it exited.',
    ...SYSTEM_RETRYABLE,
  },
  'file-server-start-failed': {
    reason: 'The file server could not be started.',
    remedy:
      'Read file-server.log.stderr in the log directory. Under a root daemon it must be able to become user 65534.',
    ...SYSTEM_RETRYABLE,
  },
});
