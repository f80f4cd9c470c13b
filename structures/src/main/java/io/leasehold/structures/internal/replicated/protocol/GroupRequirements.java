package io.leasehold.structures.internal.replicated.protocol;

import java.util.List;

/// Says what the structures of a group need of its nodes.
///
/// @param isPinned whether a program has chosen the nodes for one of them
/// @param types the signatures of the types of its objects
public record GroupRequirements(int group, boolean isPinned, List<List<String>> types) {
    public static GroupRequirements decode(Decoder in) {
        return new GroupRequirements(in.i32(), in.bool(), in.list(each -> each.list(Decoder::text)));
    }

    public void encode(Encoder out) {
        out.i32(group).bool(isPinned).list(types, (each, type) -> each.list(type, Encoder::text));
    }
}
