/**
 * Converts a protobuf name to camel case: `start_ts` -> `startTs`, `RawGet` -> `rawGet`. Leading capitals are
 * lowercased as one word: `GC` -> `gc`.
 */
export function memberName(protoName: string): string {
  return lowerFirstWord(protoName.replace(/_+([a-zA-Z0-9])/g, (_, letter: string) => letter.toUpperCase()))
}

/** `KVPessimisticRollback` -> `kvPessimisticRollback`, `AllocID` -> `allocID`. */
export function lowerFirstWord(name: string): string {
  return name.replace(/^[A-Z]+(?=[A-Z][a-z])|^[A-Z]+(?![a-z])|^[A-Z]/, (run) => run.toLowerCase())
}

/** `target_union` -> `TargetUnion`. */
export function typeName(protoName: string): string {
  const member = memberName(protoName)
  return member.charAt(0).toUpperCase() + member.slice(1)
}
