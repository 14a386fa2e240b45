import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * Makes one random schema, which is not always valid. The same seed with a share of changed decisions gives a related schema: each
 * type and field has its own source of numbers, so that a change stays local.
 */
class RandomAvro {
    static final List<String> PRIMITIVES = List.of("null", "boolean", "int", "long", "float", "double", "bytes", "string");
    private static final List<String> VALUES = List.of("null", "true", "7", "3000000000", "0.123456789", "1e1", "'ö€'", "'A'", "[]", "{}",
        "[1,2.50]", "{'b':1,'a':{'z':-0,'y':null}}");

    /** A type, with a value that mostly fits it. */
    private record Made(String text, String value) { }

    private final Random start, changes;
    private final double changedShare;
    private final List<Made> named = new ArrayList<>();
    private final List<String> fullNames = new ArrayList<>();
    private boolean decorates;

    RandomAvro(long seed, double changedShare) {
        this.start = new Random(seed);
        this.changes = new Random(~seed);
        this.changedShare = changedShare;
    }

    /** With only the members that decide about compatibility. */
    String bare() {
        return named(start, "record", "", 3).text.replace('\'', '"');
    }

    /** With docs and properties, and all members in a random order. */
    String decorated() {
        decorates = true;
        return bare();
    }

    /** A default with numbers of all sizes, which are printed as doubles and normalized as floats. */
    static String numbers(Random random) {
        var numbers = new ArrayList<String>();
        for (int count = 0; count < 16; count++) {
            double number = Math.scalb((double) (random.nextLong() >> random.nextInt(64)), random.nextInt(count < 8 ? -170 : -60, 60));
            numbers.add(new BigDecimal(number).round(new MathContext(random.nextInt(1, 19))).toString());
        }
        String field = "{'name':'f','type':{'type':'array','items':'float'},'default':" + numbers + "}";
        return ("{'type':'record','name':'R','fields':[" + field + "]}").replace('\'', '"');
    }

    private int below(Random random, int bound) {
        int planned = (int) (random.nextDouble() * bound);
        return changes.nextDouble() < changedShare ? changes.nextInt(bound) : planned;
    }

    private String pick(Random random, String... choices) {
        return choices[below(random, choices.length)];
    }

    private Made type(Random outer, String namespace, int levels) {
        var random = new Random(outer.nextLong());
        int kind = below(random, levels > 0 ? 13 : 7);
        return switch (kind) {
            case 0, 1, 2 -> {
                int at = below(random, PRIMITIVES.size());
                String name = "'" + PRIMITIVES.get(at) + "'";
                yield new Made(decorates && kind == 0 ? object(random, "'type':" + name) : name, VALUES.get(at));
            }
            case 3, 4 -> named.get(below(random, named.size()));
            case 5, 6, 7, 8 -> named(random, kind == 5 ? "enum" : kind == 6 ? "fixed" : "record", namespace, levels - 1);
            case 9 -> {
                Made items = type(random, namespace, levels - 1);
                yield new Made(object(random, "'type':'array'", "'items':" + items.text), "[" + items.value + "]");
            }
            case 10 -> {
                Made values = type(random, namespace, levels - 1);
                yield new Made(object(random, "'type':'map'", "'values':" + values.text), "{'k':" + values.value + "}");
            }
            default -> {
                var branches = new ArrayList<Made>();
                for (int count = 1 + below(random, 3); count > 0; count--) branches.add(type(random, namespace, levels - 1));
                yield new Made(branches.stream().map(Made::text).toList().toString(), branches.get(below(random, branches.size())).value);
            }
        };
    }

    private Made named(Random random, String kind, String outer, int levels) {
        // A schema has namespaces everywhere or nowhere. The corners have the mixed cases.
        String namespace = named.isEmpty() ? pick(random, "", "n", "n") : outer.isEmpty() ? "" : pick(random, outer, outer, "m.o");
        String name = pick(random, "P", "Q", "R", "S", "T"), prefix = namespace.isEmpty() ? "" : namespace + ".";
        while (fullNames.contains(prefix + name)) name += "x";
        fullNames.add(prefix + name);
        named.add(new Made("'" + prefix + name + "'", kind.equals("record") ? "{}" : "'A'"));
        String heading = pick(random, "'name':'" + prefix + name + "'",
            "'name':'" + name + (namespace.equals(outer) ? "'" : "','namespace':'" + namespace + "'"));
        String aliases = pick(random, "", "", "", "'aliases':['Q','n.R','P']"), value = "'A'", content;
        if (kind.equals("enum")) {
            content = "'symbols':" + pick(random, "['A']", "['B','A']", "['A','C']") + pick(random, "", "", ",'default':'A'");
        } else if (kind.equals("fixed")) {
            content = "'size':" + pick(random, "1", "12", "16");
        } else {
            List<String> fields = new ArrayList<>(), values = new ArrayList<>();
            for (String field : List.of("'c'", "'a'", "'b'").subList(0, 1 + below(random, 3))) {
                var own = new Random(random.nextLong());
                Made type = type(own, namespace, levels);
                String given = below(own, 8) == 0 ? VALUES.get(below(own, VALUES.size())) : type.value;
                fields.add(object(own, "'name':" + field, "'type':" + type.text, pick(own, "", "", "'default':" + given),
                    below(own, 25) == 0 ? "'aliases':['z'," + pick(own, "'y'", "'c'", "'b'") + "]" : ""));
                values.add(field + ":" + type.value);
            }
            content = "'fields':" + fields;
            value = "{" + String.join(",", values) + "}";
        }
        return new Made(object(random, "'type':'" + kind + "'", heading, content, aliases), value);
    }

    private String object(Random random, String... given) {
        var members = new ArrayList<>(List.of(given));
        if (decorates) {
            for (int count = below(random, 3); count > 0; count--) {
                members.add(pick(random, "'doc':''", "'doc':'d\\n'", "'order':'Ignore'", "'z':1", "'k':" + VALUES.get(below(random, 12)),
                    "'logicalType':" + pick(random, "'uuid'", "'date'", "'duration'", "'timestamp-nanos'", "'big-decimal'"),
                    "'scale':" + pick(random, "0", "2", "5") + ",'precision':4,'logicalType':'decimal'"));
            }
            Collections.shuffle(members, random);
        }
        members.removeIf(String::isEmpty);
        return "{" + String.join(",", members) + "}";
    }
}
