import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

/** Answers the input of broker/schemas/formats/schema_pairs.cc with Apache Avro. */
public class AvroPairs {
  static String verdict(Schema reader, Schema writer) {
    try {
      var type = SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getType();
      return type == SchemaCompatibility.SchemaCompatibilityType.COMPATIBLE ? "compatible" : "incompatible";
    } catch (RuntimeException failure) {
      if (!failure.getMessage().contains("matches multiple fields")) throw failure;
      return "incompatible";
    }
  }

  static Map<String, String> judge(String[] words) {
    Schema reader, writer;
    try {
      reader = new Schema.Parser().parse(words[1]);
      writer = new Schema.Parser().parse(words[2]);
    } catch (RuntimeException failure) {
      return Map.of("verdict", "invalid", "error", failure.toString());
    }
    return Map.of("verdict", verdict(reader, writer), "reader", reader.toString(), "writer", writer.toString());
  }

  public static void main(String[] arguments) throws IOException {
    var json = new ObjectMapper();
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    try (var out = new BufferedOutputStream(System.out)) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        out.write(json.writeValueAsBytes(judge(json.readValue(line, String[].class))));
        out.write('\n');
      }
    }
  }
}
