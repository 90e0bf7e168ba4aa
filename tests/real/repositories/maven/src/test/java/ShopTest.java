import static org.junit.Assert.assertEquals;

import org.junit.Test;

public class ShopTest {
    @Test
    public void everyItemIsCharged() {
        assertEquals(1500, Shop.total(500, 3));
    }
}
