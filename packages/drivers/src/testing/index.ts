export { NO_SSHD, sshServer } from '../git/testing/git-servers.ts';
export { lostBecause, stands } from '../helper/testing/stands.ts';
export { supervisorContract } from '../supervisor/testing/contract.ts';
