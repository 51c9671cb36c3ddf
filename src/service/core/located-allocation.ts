export { AllocationIds } from '../../pool/allocation-id.ts';
export type { LocatedAllocation } from '../../pool/located-allocation.ts';
