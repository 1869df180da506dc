export { readPortAccess } from './access.ts';
export { allowing, type MembershipPort } from './allowing.ts';
export { runNft, tryFirewall } from './nft.ts';
export { obstaclesTo } from './obstacles.ts';
export { FirewallKeeper } from './reconciler.ts';
export { claimStandIns, translateStandIns } from './stand-ins.ts';
export { ACCEPT_RULE } from './table.ts';
