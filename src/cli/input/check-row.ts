import { BulkItem } from '../../api/schemas/allocations.ts';
import { checker } from '../../api/validation/validate.ts';

/** Validates a row of `allocate --from`. This is a separate module because loading the schemas takes longer than most commands run. */
export const checkRow = checker(BulkItem);
