import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.util.internal.JacksonUtils;

/**
 * A model of Confluent's normalize=true, whose library is not in Maven Central. Avro's library converts the defaults and decides which
 * logical types are valid. Unlike Confluent, the model lets a type without a namespace keep its name.
 */
class NormalAvro {
    private final Set<String> known = new HashSet<>();

    /** The text that is parsed and printed again to give the normal form. */
    static String text(Schema schema, List<Schema> referenced) {
        var normal = new NormalAvro();
        referenced.forEach(it -> normal.known.add(it.getFullName()));
        return JacksonUtils.toJsonNode(normal.type(schema)).toString();
    }

    private Object type(Schema schema) {
        if (schema.isUnion()) return schema.getTypes().stream().map(this::type).toList();
        var members = new LinkedHashMap<String, Object>(Map.of("type", schema.getType().getName()));
        if (List.of("record", "enum", "fixed").contains(schema.getType().getName())) {
            if (!known.add(schema.getFullName())) return schema.getFullName();
            members.putAll(Map.of("name", schema.getFullName(), "namespace", "", "aliases", new TreeSet<>(schema.getAliases())));
            if (schema.getDoc() != null && !schema.getDoc().isEmpty()) members.put("doc", schema.getDoc());
        }
        switch (schema.getType()) {
            case ARRAY -> members.put("items", type(schema.getElementType()));
            case MAP -> members.put("values", type(schema.getValueType()));
            case RECORD -> members.put("fields", schema.getFields().stream().map(this::field).toList());
            case FIXED -> members.put("size", schema.getFixedSize());
            case ENUM -> {
                members.put("symbols", schema.getEnumSymbols());
                if (schema.getEnumDefault() != null) members.put("default", schema.getEnumDefault());
            }
            default -> { }
        }
        if (schema.getLogicalType() != null) members.put("logicalType", schema.getLogicalType().getName());
        if (schema.getLogicalType() instanceof LogicalTypes.Decimal decimal) {
            members.put("precision", decimal.getPrecision());
            if (decimal.getScale() != 0) members.put("scale", decimal.getScale());
        }
        members.putAll(sortedMembers(schema.getObjectProps()));
        return members;
    }

    private Object field(Schema.Field field) {
        var members = sortedMembers(field.getObjectProps());
        members.putAll(Map.of("name", field.name(), "type", type(field.schema()), "order", field.order()));
        members.put("aliases", new TreeSet<>(field.aliases()));
        if (field.doc() != null) members.put("doc", field.doc());
        if (field.defaultVal() != null) members.put("default", sorted(field.defaultVal()));
        return members;
    }

    private static Object sorted(Object value) {
        if (value instanceof List<?> items) return items.stream().map(NormalAvro::sorted).toList();
        return value instanceof Map<?, ?> members ? sortedMembers(members) : value;
    }

    private static Map<String, Object> sortedMembers(Map<?, ?> members) {
        var result = new TreeMap<String, Object>();
        members.forEach((key, value) -> result.put(key.toString(), sorted(value)));
        return result;
    }
}
